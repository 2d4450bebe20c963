import NodeNetworkCore
public import Base
import JSON
import NetworkModel
public import Objects

/// The API objects that say how a cluster's network should be.
public struct NetworkSnapshot: Sendable {
  private let objects: [Kind: [StoredObject]]
  private var pods: [IPAddress: StoredObject] = [:]
  let policyEvaluator: NetworkPolicyEvaluator
  /// These are the addresses of Services.
  let serviceRanges: [IPRange]
  /// These nodes announce the addresses of load balancers.
  public var announcers: [IPAddress: String] = [:]

  /// A scene is made of all objects of these kinds.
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

  /// Returns the pod or the node that has an address, or else a host outside the cluster.
  func peer(at address: IPAddress) -> NetworkPeer {
    if let pod = pods[address] { return NetworkPeer(pod: pod, at: address) }
    let node = self[.node].first { NodeRecord($0.json).addresses.contains(address) }?.meta.name
    return NetworkPeer(
      title: node.map { "node/\($0)" } ?? "\(address)", address: address, node: node)
  }

  /// Tells whether a pod of the node has this `hostPort`.
  func isHostPort(_ port: UInt16, on node: String) -> Bool {
    let specs: [JSONValue] = self[.pod].compactMap { $0.json["spec"] }
    let local = specs.filter { $0["nodeName"]?.string == node }
    let containers: [JSONValue] = local.flatMap { spec in
      ["containers", "initContainers"].flatMap { spec[$0]?.array ?? [] }
    }
    let ports: [JSONValue] = containers.flatMap { $0["ports"]?.array ?? [] }
    return ports.contains { $0["hostPort"]?.int64 == Int64(port) }
  }

  /// Each node has a name server of its own, and all have the same address.
  func nameServer(on node: String, _ family: IPFamily) -> NetworkPeer? {
    guard let address = network(of: node, family)?.nameServer else { return nil }
    return NetworkPeer(
      title: "the DNS server (namespace kube-system, label k8s-app=kube-dns)", address: address,
      node: node, identity: .nameServer(at: [address]))
  }

  /// Returns the row that a node's kernel should have. The proxy's own code works it out.
  func row(_ frontend: Frontend, of service: StoredObject, on node: String) -> VirtualService? {
    guard let network = network(of: node, frontend.endpoint.address.family) else { return nil }
    var table = NodeTable(node: node, networks: [network])
    _ = table.setHostAddresses([network.nodeAddress])
    _ = table.apply(
      (self[.node] + slices(of: service) + [service]).compactMap { object in
        object.objectKey.flatMap { NetworkChange(kind: $0.kind.name, object: object.json) }
      })
    return table.rows[frontend]
  }

  private func network(of node: String, _ family: IPFamily) -> NodeNetwork? {
    guard let address = address(ofNode: node, family),
      let services = serviceRanges.first(of: family)
    else { return nil }
    // No object tells the pods' range. It only rules external addresses out, whose rules the probes
    // then find missing.
    let placeholderRange = IPRange(only: IPAddress(family, bits: 0))
    return NodeNetwork(nodeAddress: address, clusterRange: placeholderRange, serviceRange: services)
  }
}
