import Base
import HTTP
import JSON
import Objects
import ReconcilerKit

/// A group version that another server serves, as declared by an APIService with a Service
/// (apiregistration.k8s.io/v1).
struct ExtensionAPI: Sendable {
  let spec: Spec
  /// The result of the last check, or nil before the first one has finished.
  var availability: APIServiceAvailability?
  /// The resources that the server last reported, in the aggregated discovery format.
  var resources: [JSONValue] = []
  /// The query in the URL of the server's OpenAPI document, or nil if it has no document.
  var openAPIQuery: String?

  struct Name: Hashable, Comparable, Sendable {
    let group: String
    let version: String

    var path: String { "apis/\(group)/\(version)" }

    static func < (left: Name, right: Name) -> Bool { left.path < right.path }
  }

  struct Spec: Equatable, Sendable {
    let name: Name
    let service: ServiceReference
    let caBundle: Bytes
    let verifiesServer: Bool
    let groupPriority: Int64
    let versionPriority: Int64

    /// Fails for an APIService without a Service, and for a group that the control plane depends
    /// on. Of the built-in groups, only metrics may be served by another server.
    init?(_ object: StoredObject) {
      let spec = APIRegistrationV1.APIService(object).spec
      let group = spec.group
      guard let service = spec.service, !spec.version.isEmpty,
        !ResourceTable.kubernetes.resources.contains(where: { $0.kind.group == group })
      else { return nil }
      name = Name(group: group, version: spec.version)
      self.service = ServiceReference(service)
      caBundle = Base64.decode(spec.caBundle) ?? Bytes()
      verifiesServer = !spec.insecureSkipTLSVerify
      (groupPriority, versionPriority) = (spec.groupPriorityMinimum, spec.versionPriority)
    }
  }

  /// Returns a call to a random endpoint of the Service.
  func makeCall(
    _ target: String, in view: ClusterView, random: inout PRNG
  ) throws(APIServiceAvailability) -> ExtensionServerRequest {
    do throws(WebhookCallError) {
      let endpoint = try spec.service.endpoint(in: view, random: &random)
      var call = OutboundCall(host: spec.service.host, port: endpoint.port, target: target)
      (call.address, call.caBundle) = (endpoint.address, spec.caBundle)
      return ExtensionServerRequest(call: call, verifiesServer: spec.verifiesServer)
    } catch {
      throw APIServiceAvailability(unreachable: spec.service, in: view)
    }
  }
}

/// A call that the API server sends as the front proxy. It presents the proxy client certificate,
/// so the server trusts the `X-Remote-*` headers.
public struct ExtensionServerRequest: Equatable, Sendable {
  public var call: OutboundCall
  /// False only if the APIService sets `insecureSkipTLSVerify`.
  public let verifiesServer: Bool
}
