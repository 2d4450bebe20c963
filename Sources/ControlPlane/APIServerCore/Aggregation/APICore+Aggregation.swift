import Base
import HTTP
import Objects

/// The core checks the extension APIs, and writes what it finds into their APIServices.
extension APICore {
  mutating func followExtensions(_ changes: [ObjectChange]) {
    for object in extensions.take(changes, now: now.instant) { tell(.local, of: object) }
  }

  mutating func checkExtensions() {
    for api in extensions.takeDue(now: now.instant) {
      do throws(Availability) {
        let check = try ExtensionCheck(api, in: cache.view, random: &random)
        ask(.callExtensions(check.calls), for: .extensionCheck(check))
      } catch {
        checked(api.spec) { ($0.availability, $0.openAPIQuery) = (error, nil) }
      }
    }
  }

  mutating func checked(_ spec: ExtensionAPI.Spec, _ enter: (inout ExtensionAPI) -> Void) {
    guard let found = extensions.checked(spec, now: now.instant, random: &random, enter),
      let object = ExtensionAPIs.object(of: spec.name, in: cache.view)
    else { return }
    tell(found, of: object)
  }

  /// The server is its own client here, so the write is checked and logged like any other.
  private mutating func tell(_ availability: Availability, of object: StoredObject) {
    guard !isStopping, let request = availability.request(toTell: object, at: now.wall) else {
      return
    }
    receive(ownID(), request)
  }

  /// The extension's server logs the request under the same id.
  mutating func delegate(_ id: RequestID, _ asked: ExtensionCall) {
    var asked = asked
    if let auditID = audit?.auditID(of: id), asked.call.fields["audit-id"] == nil {
      asked.call.fields.append("audit-id", Bytes(auditID))
    }
    asked.call.timeout = configuration.requestTimeout
    handOver(id)
    emit(.delegate(id, asked))
  }
}
