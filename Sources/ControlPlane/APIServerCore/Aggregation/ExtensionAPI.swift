import Base
import HTTP
import JSON
import Objects
import ReconcilerKit

/// An extension API is one version of a group that another server serves, as an APIService with a
/// Service says (apiregistration.k8s.io/v1).
struct ExtensionAPI: Sendable {
  let spec: Spec
  /// The last check has found this. It is nil until the first one has ended.
  var availability: Availability?
  /// These resources are in the form of aggregated discovery, as the server told them last.
  var resources: [JSONValue] = []
  /// The server's OpenAPI document has this query in its address. It is nil if there is none.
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

    /// Fails for an APIService without a Service, and for one of a group that the control plane
    /// itself lives on. Only metrics may be served by another server.
    init?(_ object: StoredObject) {
      guard let spec = object.json["spec"], let service = spec["service"]?.object,
        let group = spec["group"]?.string, let version = spec["version"]?.string,
        !ResourceTable.kubernetes.resources.contains(where: { $0.kind.group == group })
      else { return nil }
      name = Name(group: group, version: version)
      self.service = ServiceReference(service)
      caBundle = spec["caBundle"]?.string.flatMap(Base64.decode) ?? Bytes()
      verifiesServer = spec["insecureSkipTLSVerify"] != true
      groupPriority = spec["groupPriorityMinimum"]?.int64 ?? 0
      versionPriority = spec["versionPriority"]?.int64 ?? 0
    }
  }

  init(_ spec: Spec) {
    self.spec = spec
  }

  /// Returns a call of one of the Service's endpoints, which is picked at random.
  func call(
    _ target: String, in view: ClusterView, random: inout PRNG
  ) throws(Availability) -> ExtensionCall {
    do throws(UnreachableWebhook) {
      let endpoint = try spec.service.endpoint(in: view, random: &random)
      var call = OutboundCall(host: spec.service.host, port: endpoint.port, target: target)
      (call.address, call.caBundle) = (endpoint.address, spec.caBundle)
      return ExtensionCall(call: call, verifiesServer: spec.verifiesServer)
    } catch {
      throw Availability(unreachable: spec.service, in: view)
    }
  }
}

/// The API server makes this call as the front proxy: it shows that certificate, and so the server
/// believes the fields `X-Remote-*`.
public struct ExtensionCall: Equatable, Sendable {
  public var call: OutboundCall
  /// This is false only if the APIService says `insecureSkipTLSVerify`.
  public let verifiesServer: Bool
}
