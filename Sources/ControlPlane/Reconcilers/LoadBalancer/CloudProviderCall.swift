import Base
import JSON
import NetworkModel
import Objects
import ReconcilerKit

/// One request to a cloud provider program. The contract is on the manual page `cloud-balancers`.
enum CloudProviderCall: Equatable, Sendable {
  /// Creates or updates the load balancer to match this request.
  case ensure(request: JSONValue)
  case delete

  struct Failure: Error {
    let reason: String
  }

  /// The spec fields that affect a load balancer. Changes to other fields cause no call.
  private static let fields = [
    "ports", "ipFamilies", "loadBalancerIP", "loadBalancerSourceRanges", "sessionAffinity",
    "externalTrafficPolicy", "healthCheckNodePort",
  ]

  init(ensuring service: LoadBalancerService, in view: ClusterView) {
    var request = JSONObject()
    request["service"] = .string("\(service.name)")
    for field in Self.fields { request[field] = service.spec.json[field] }
    var annotations = CoreV1.Service(service.object).metadata.annotations
    annotations["kubectl.kubernetes.io/last-applied-configuration"] = .none
    request["annotations"] = annotations.value
    let nodes = view.objects(.node).compactMap(BalancerNode.init).filter { !$0.addresses.isEmpty }
    request["nodes"] = .array(
      nodes.map { node in
        [
          "name": .string(node.name), "providerID": .string(node.providerID),
          "addresses": .array(node.addresses.map { .string("\($0)") }),
        ]
      })
    self = .ensure(request: .object(request))
  }

  var verb: String { self == .delete ? "delete" : "ensure" }

  var input: JSONValue { if case .ensure(let request) = self { request } else { [:] } }

  /// Parses the provider's output, and returns the entries for `status.loadBalancer.ingress`.
  func parseIngressEntries(after outcome: ExternalProgramCall.Outcome) throws(Failure)
    -> [JSONValue]
  {
    switch outcome {
    case .failed(let reason): throw Failure(reason: reason)
    case .done where self == .delete: return []
    case .done(let output):
      guard let entries = try? JSONValue(parsing: output)["ingress"]?.array, !entries.isEmpty else {
        throw Failure(
          reason: #"invalid output; expected JSON such as {"ingress": [{"ip": "192.0.2.7"}]}"#)
      }
      return try entries.map(Self.parseIngressEntry)
    }
  }

  private static func parseIngressEntry(_ given: JSONValue) throws(Failure) -> JSONValue {
    let mode = given["ipMode"] ?? "VIP"
    if let address = IPAddress(given["ip"]?.string ?? ""), mode == "VIP" || mode == "Proxy" {
      return ["ip": .string("\(address)"), "ipMode": mode]
    }
    if let name = given["hostname"]?.string?.lowercased(), IPAddress(name) == nil,
      NameSyntax.validateSubdomain(name).isEmpty
    {
      return ["hostname": .string(name)]
    }
    throw Failure(
      reason: "invalid \"ingress\" entry in the provider's output: \(given.text().prefix(200))")
  }
}
