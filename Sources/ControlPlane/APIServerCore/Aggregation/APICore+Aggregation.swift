import Base
import HTTP
import Objects

/// Checks the availability of extension APIs, and writes the results to their APIServices.
extension APICore {
  mutating func updateExtensionAPIs(_ changes: [ObjectChange]) {
    for object in extensions.apply(changes, now: now.instant) { updateStatus(.local, of: object) }
  }

  mutating func startDueAvailabilityChecks() {
    for api in extensions.startDueChecks(now: now.instant) {
      do throws(APIServiceAvailability) {
        let check = try ExtensionDiscoveryCheck(api, in: cache.view, random: &random)
        sendInternalRequest(.callExtensions(check.requests), for: .extensionCheck(check))
      } catch {
        finishAvailabilityCheck(api.spec) { ($0.availability, $0.openAPIQuery) = (error, nil) }
      }
    }
  }

  mutating func finishAvailabilityCheck(
    _ spec: ExtensionAPI.Spec, _ update: (inout ExtensionAPI) -> Void
  ) {
    guard let found = extensions.finishCheck(spec, now: now.instant, random: &random, update),
      let object = ExtensionAPIs.apiService(of: spec.name, in: cache.view)
    else { return }
    updateStatus(found, of: object)
  }

  /// Sends the write as a request to this server, so that it is validated and audited like any
  /// other.
  private mutating func updateStatus(
    _ availability: APIServiceAvailability, of object: StoredObject
  ) {
    guard !isStopping, let request = availability.request(toUpdate: object, at: now.wall) else {
      return
    }
    receiveRequest(nextInternalID(), request)
  }

  /// Proxies a request to an extension API server, which logs it with the same audit ID.
  mutating func proxyToExtension(_ id: RequestID, _ extensionCall: ExtensionServerRequest) {
    var extensionCall = extensionCall
    if let auditID = audit?.auditID(of: id), extensionCall.call.fields["audit-id"] == nil {
      extensionCall.call.fields.append("audit-id", Bytes(auditID))
    }
    extensionCall.call.timeout = configuration.requestTimeout
    handOverToShell(id)
    emit(.delegate(id, extensionCall))
  }
}
