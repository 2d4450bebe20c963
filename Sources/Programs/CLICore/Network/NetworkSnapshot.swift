import NodeNetworkCore
public import Base
import JSON
import NetworkModel
public import Objects

/// The API objects that define the intended state of a cluster's network.
public struct NetworkSnapshot: Sendable {
  private let objects: [Kind: [StoredObject]]
  private var pods: [IPAddress: StoredObject] = [:]
  let policyEvaluator: NetworkPolicyEvaluator
  let serviceRanges: [IPRange]
  /// The node that announces each load balancer IP.
  public var announcers: [IPAddress: String] = [:]

  public static let kinds: [Kind] = [
    .pod, .service, .endpointSlice, .node, .namespace, .networkPolicy,
  ]

  public init(_ objects: [Kind: [StoredObject]], serviceRanges: [IPRange]) {
    self.objects = objects
    let policies = (objects[.networkPolicy] ?? []).map {
      NetworkPolicy(namespace: $0.meta.namespace, name: $0.meta.name, spec: $0.json["spec"] ?? [:])
    }
    let labels = (objects[.namespace] ?? []).map { ($0.meta.name, $0.meta.labels) }
    policyEvaluator = NetworkPolicyEvaluator(
      policies, namespaces: Dictionary(labels) { first, _ in first })
    self.serviceRanges = serviceRanges
    for pod in self[.pod] {
      for address in PolicyPod(pod.json)?.addresses ?? [] { pods[address] = pod }
    }
  }

  subscript(kind: Kind) -> [StoredObject] { objects[kind] ?? [] }

  func object(_ kind: Kind, _ name: NamespacedName) -> StoredObject? {
    self[kind].first { $0.meta.name == name.name && $0.meta.namespace == name.namespace }
  }

  func slices(of service: StoredObject) -> [StoredObject] {
    self[.endpointSlice].filter {
      $0.meta.namespace == service.meta.namespace
        && $0.meta.labels[EndpointsRecord.serviceLabel] == service.meta.name
    }
  }

  func address(ofNode name: String, _ family: IPFamily) -> IPAddress? {
    let node = self[.node].first { $0.meta.name == name }
    return node.flatMap { NodeRecord($0.json).addresses.first(of: family) }
  }

  /// Returns the pod or the node that has an address, or otherwise an external host.
  func peer(at address: IPAddress) -> NetworkPeer {
    if let pod = pods[address] { return NetworkPeer(pod: pod, at: address) }
    let node = self[.node].first { NodeRecord($0.json).addresses.contains(address) }?.meta.name
    return NetworkPeer(
      title: node.map { "node/\($0)" } ?? "\(address)", address: address, node: node,
      identity: node == nil ? nil : PolicyPod(nodeAt: [address]))
  }

  /// Returns whether a pod on the node has this `hostPort`.
  func isHostPort(_ port: UInt16, on node: String) -> Bool {
    let specs: [JSONValue] = self[.pod].compactMap { $0.json["spec"] }
    let local = specs.filter { $0["nodeName"]?.string == node }
    let containers: [JSONValue] = local.flatMap { spec in
      ["containers", "initContainers"].flatMap { spec[$0]?.array ?? [] }
    }
    let ports: [JSONValue] = containers.flatMap { $0["ports"]?.array ?? [] }
    return ports.contains { $0["hostPort"]?.int64 == Int64(port) }
  }

  /// Returns a node's DNS server. Each node runs its own, and all have the same address.
  func nameServer(on node: String, _ family: IPFamily) -> NetworkPeer? {
    guard let address = networkSettings(of: node, family)?.nameServer else { return nil }
    return NetworkPeer(
      title: "the DNS server (namespace kube-system, label k8s-app=kube-dns)", address: address,
      node: node, identity: .syntheticCoreDNSPod(at: [address]))
  }

  /// Returns the Service rule that a node's kernel should have, computed with the proxy's own code.
  func expectedVirtualService(_ frontend: Frontend, of service: StoredObject, on node: String)
    -> VirtualService?
  {
    guard let network = networkSettings(of: node, frontend.endpoint.address.family) else {
      return nil
    }
    var table = NodeServiceTable(node: node, networks: [network])
    _ = table.setHostAddresses([network.nodeAddress])
    _ = table.apply(
      (self[.node] + slices(of: service) + [service]).compactMap { object in
        object.objectKey.flatMap { NetworkChange(kind: $0.kind.name, object: object.json) }
      })
    return table.rows[frontend]
  }

  private func networkSettings(of node: String, _ family: IPFamily) -> NodeNetworkSettings? {
    guard let address = address(ofNode: node, family),
      let services = serviceRanges.first(of: family)
    else { return nil }
    // Use a placeholder, because no object records the pod CIDR. The CIDR is only used to exclude
    // external IPs within it, whose rules the probes then report as missing.
    let placeholderRange = IPRange(only: IPAddress(family, bits: 0))
    return NodeNetworkSettings(
      nodeAddress: address, clusterRange: placeholderRange, serviceRange: services)
  }
}
