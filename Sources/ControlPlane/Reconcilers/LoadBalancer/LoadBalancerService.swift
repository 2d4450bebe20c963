import Base
import JSON
import NetworkModel
import Objects
import ReconcilerKit

/// The values of `loadBalancerClass` that Keelson implements.
enum BalancerClass: String {
  case local = "keelson.dev/local"
  case cloud = "keelson.dev/cloud"
}

/// A Service of type LoadBalancer.
struct LoadBalancerService {
  let object: StoredObject
  let spec: CoreV1.ServiceSpec

  /// The Service condition that reports what serves its address, or why it has none.
  static let conditionType = "LoadBalancerReady"

  init?(_ object: StoredObject?) {
    guard let object, object.objectKey?.kind == .service else { return nil }
    (self.object, spec) = (object, CoreV1.Service(object).spec)
    guard spec.type == "LoadBalancer" else { return nil }
  }

  var name: ServiceName { ServiceName(namespace: object.meta.namespace, name: object.meta.name) }
  var ingress: [CoreV1.LoadBalancerIngress] { CoreV1.Service(object).status.loadBalancer.ingress }
  var addresses: [IPAddress] { ingress.compactMap { IPAddress($0.ip) } }
  var conditions: [Condition] { CoreV1.Service(object).status.conditions }
  /// Whether the Service currently uses the nodes' addresses.
  var usesNodes: Bool { conditions[Self.conditionType]?.reason == NodeAddressAssignment.reason }

  func hasPoolAddress(in view: ClusterView) -> Bool {
    addresses.contains { view.balancerRecord(at: $0)?.services.contains(name) == true }
  }

  var isLocal: Bool { spec.externalTrafficPolicy == "Local" }

  /// The ports in the form `80/TCP`.
  var portKeys: [String] {
    spec.ports.map { "\($0.port)/\($0.protocol.isEmpty ? "TCP" : $0.protocol)" }
  }

  var metalLB: MetalLBAnnotations {
    MetalLBAnnotations(CoreV1.Service(object).metadata.annotations)
  }
  var sharingKey: Bytes { Bytes(metalLB.sharingKey) }

  /// Returns the new `ignoredRequest` for the record of one of the Service's addresses. An upgrade
  /// must not move an address that is in use, so an annotation that the stored record has never
  /// applied stays ignored until it changes.
  func ignoredRequest(in record: LoadBalancerAddressRecord) -> String {
    guard record.service == name else { return "" }
    let requested = metalLB.addresses
    let text = requested.joined(separator: ",").truncated(bytesMax: 128)
    guard record.ignoredRequest == nil else { return record.ignoredRequest == text ? text : "" }
    return requested.allSatisfy { IPAddress($0).map(addresses.contains) == true } ? "" : text
  }

  /// Returns a condition for a working load balancer, which also names the ignored annotations.
  func readyCondition(_ reason: String, _ message: String) -> Condition {
    let notes = metalLB.ignored.prefix(4).map { "; the annotation \($0.name) has no effect" }
    return .balancerReady(reason, message + notes.joined())
  }

  var families: [IPFamily] {
    (spec.ipFamilies.isEmpty ? ["IPv4"] : spec.ipFamilies).compactMap(IPFamily.init(rawValue:))
  }

  /// Returns nil for a Service that is left to other controllers. A Service without a class keeps
  /// its current load balancer, so that changing flags does not change its address.
  func balancerClass(_ settings: BalancerSettings, in view: ClusterView) -> BalancerClass? {
    if let named = spec.loadBalancerClass { return BalancerClass(rawValue: named) }
    if object.meta.finalizers.contains(CloudBalancerPlanner.finalizer) { return .cloud }
    if hasPoolAddress(in: view) { return .local }
    if settings.provider != nil { return .cloud }
    return settings.pool.isEmpty && !settings.usesNodes && !usesNodes ? nil : .local
  }

  /// Plans the status update, together with `intents`. A change of the condition also records an
  /// Event.
  func planStatus(
    _ ingress: [CoreV1.LoadBalancerIngress], _ state: Condition, with intents: [WriteIntent] = [],
    at now: WallTime
  ) -> ReconcilePlan {
    var updated = CoreV1.Service(object)
    updated.status.loadBalancer.ingress = ingress
    updated.status.conditions.set(state, at: now)
    guard !object.isEquivalent(to: updated.json) || !intents.isEmpty else { return .nothing }
    var step = WriteStep(intents + [.updateStatus(from: object, to: updated.json)])
    if updated.status.conditions != conditions {
      step.event = PlannedEvent(
        regarding: object, type: state.status == "False" ? .warning : .normal,
        reason: state.reason, message: state.message)
    }
    return ReconcilePlan([step])
  }
}

extension Condition {
  static func balancerReady(_ reason: String, _ message: String) -> Self {
    Self(LoadBalancerService.conditionType, "True", reason, message)
  }

  static func balancerPending(_ reason: String, _ message: String) -> Self {
    Self(LoadBalancerService.conditionType, "Unknown", reason, message)
  }

  static func balancerFailed(_ reason: String, _ message: String) -> Self {
    Self(LoadBalancerService.conditionType, "False", reason, message)
  }
}

extension ClusterView {
  func balancerRecord(at address: IPAddress) -> LoadBalancerAddressRecord? {
    self[.balancer("\(address)")].flatMap { LoadBalancerAddressRecord($0.json) }
  }
}

extension IPAddress {
  /// The address as an entry of `status.loadBalancer.ingress`.
  var ingressEntry: CoreV1.LoadBalancerIngress { .init { ($0.ip, $0.ipMode) = ("\(self)", "VIP") } }
}

extension ObjectKey {
  init(balanced service: ServiceName) {
    self.init(.service, namespace: service.namespace, name: service.name)
  }
}

/// A node that load balancers may send traffic to.
struct BalancerNode: Equatable {
  let name: String
  let addresses: [IPAddress]
  let providerID: String

  static let exclusionLabel = "node.kubernetes.io/exclude-from-external-load-balancers"

  init?(_ node: StoredObject) {
    guard node.meta.labels[Self.exclusionLabel] == nil else { return nil }
    name = node.meta.name
    addresses = NodeRecord(node.json).addresses
    providerID = CoreV1.Node(node).spec.providerID
  }
}
