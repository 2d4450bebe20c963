import Base
import JSON
import NetworkModel
import Objects
import ReconcilerKit

/// Assigns the nodes' addresses to a Service. The Service proxies then forward its ports on them.
struct NodeAddressAssignment {
  let service: LoadBalancerService
  let view: ClusterView

  func plan(at now: WallTime) -> ReconcilePlan {
    let used = usedPorts
    for port in Self.portKeys(of: service) {
      guard let user = used[port] else { continue }
      let message = "port \(port) of the nodes is used by \(user); choose another port"
      return service.planStatus([], .balancerFailed("PortInUse", message), at: now)
    }
    let serving = Set(view.endpoints(of: service.name).compactMap(\.node))
    let nodes = view.objects(.node).filter { $0.node?.isReady == true }
      .compactMap(BalancerNode.init).filter { !service.isLocal || serving.contains($0.name) }
    let requestedIP = service.spec.loadBalancerIP
    let addresses = Set(nodes.flatMap(\.addresses)).sorted().filter {
      service.families.contains($0.family) && (requestedIP.isEmpty || IPAddress(requestedIP) == $0)
    }
    let reasonText =
      "no ready node\(service.isLocal ? " with an endpoint" : "") has \(requestedIP.isEmpty ? "an address" : "its loadBalancerIP")"
    let state: Condition =
      addresses.isEmpty
      ? .balancerPending("NoNodes", reasonText)
      : .balancerReady(Self.reason, "the nodes' own addresses are used")
    return service.planStatus(addresses.map(\.ingressEntry), state, at: now)
  }

  static let reason = "NodeAddresses"

  private static func portKeys(of service: LoadBalancerService) -> [String] {
    service.spec.ports.map { "\($0.port)/\($0.protocol.isEmpty ? "TCP" : $0.protocol)" }
  }

  /// The Service or system component that uses each port. If two Services conflict, the older one
  /// keeps the port, as in the proxies.
  private var usedPorts: [String: String] {
    var used: [String: String] = [:]
    for other in view.members(of: .loadBalancers).compactMap(LoadBalancerService.init)
    where other.object.createRevision < service.object.createRevision && other.usesNodes {
      for port in Self.portKeys(of: other) { used[port] = "the Service \(other.name)" }
    }
    return used.merging(ReservedPorts.ownersByPort(in: view)) { $1 }
  }
}
