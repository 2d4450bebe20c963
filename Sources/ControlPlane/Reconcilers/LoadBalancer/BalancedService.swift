import Base
import JSON
import NetworkModel
import Objects
import ReconcilerKit

/// The values of `loadBalancerClass` that are Keelson's.
enum BalancerClass: String {
  case local = "keelson.dev/local"
  case cloud = "keelson.dev/cloud"
}

/// A Service of type LoadBalancer.
struct BalancedService {
  let object: StoredObject
  let spec: JSONValue

  /// This condition of a Service says who serves its address, or why it has none.
  static let condition = "LoadBalancerReady"

  /// Returns nil for any other object.
  init?(_ object: StoredObject?) {
    guard let object, object.objectKey?.kind == .service, let spec = object.json["spec"],
      spec["type"] == "LoadBalancer"
    else { return nil }
    (self.object, self.spec) = (object, spec)
  }

  var name: ServiceName { ServiceName(namespace: object.meta.namespace, name: object.meta.name) }
  var ingress: [JSONValue] { object.json["status"]?["loadBalancer"]?["ingress"]?.array ?? [] }
  var addresses: [IPAddress] { ingress.compactMap { IPAddress($0["ip"]?.string ?? "") } }
  var conditions: Conditions { Conditions(object.json["status"]) }
  var isLocal: Bool { spec["externalTrafficPolicy"] == "Local" }

  var families: [IPFamily] {
    (spec["ipFamilies"]?.array ?? ["IPv4"]).compactMap { IPFamily(rawValue: $0.string ?? "") }
  }

  /// Returns nil for a Service that is left to other controllers. One that names no class stays
  /// with the balancer that it has, so that no change of flags changes its address.
  func balancerClass(_ settings: BalancerSettings, in view: ClusterView) -> BalancerClass? {
    if let named = spec["loadBalancerClass"]?.string { return BalancerClass(rawValue: named) }
    if object.meta.finalizers.contains(CloudBalancer.finalizer) { return .cloud }
    if addresses.contains(where: { view.balancer(at: $0)?.service == name }) { return .local }
    if settings.provider != nil { return .cloud }
    return settings.pool.isEmpty ? nil : .local
  }

  /// Plans the status, together with `intents`. A change of the condition is told by an Event.
  func show(
    _ ingress: [JSONValue], _ state: Conditions.Statement, with intents: [Intent] = [],
    at now: WallTime
  ) -> Plan {
    var stated = conditions
    stated.state(state, at: now)
    var json = object.json
    json.edit("status") {
      $0["loadBalancer"] = ingress.isEmpty ? [:] : ["ingress": .array(ingress)]
      $0["conditions"] = .array(stated.list)
    }
    guard json != object.json || !intents.isEmpty else { return .nothing }
    var step = Step(intents + [.updateStatus(from: object, to: json)])
    if stated != conditions {
      step.event = EventNote(
        regarding: object, type: state.status == "False" ? .warning : .normal,
        reason: state.reason, message: state.message)
    }
    return Plan([step])
  }
}

extension Conditions.Statement {
  static func balancerReady(_ reason: String, _ message: String) -> Self {
    Self(BalancedService.condition, "True", reason, message)
  }

  static func balancerAwaited(_ reason: String, _ message: String) -> Self {
    Self(BalancedService.condition, "Unknown", reason, message)
  }

  static func balancerFailed(_ reason: String, _ message: String) -> Self {
    Self(BalancedService.condition, "False", reason, message)
  }
}

extension ClusterView {
  func balancer(at address: IPAddress) -> BalancerRecord? {
    self[.balancer("\(address)")].flatMap { BalancerRecord($0.json) }
  }
}

extension ObjectKey {
  init(balanced service: ServiceName) {
    self.init(.service, namespace: service.namespace, name: service.name)
  }
}

/// A node to which load balancers may lead.
struct BalancerNode: Equatable {
  let name: String
  let addresses: [IPAddress]
  let providerID: String?

  static let exclusionLabel = "node.kubernetes.io/exclude-from-external-load-balancers"

  /// Returns nil for a Node that is excluded.
  init?(_ node: StoredObject) {
    guard node.meta.labels[Self.exclusionLabel] == nil else { return nil }
    name = node.meta.name
    addresses = NodeRecord(node.json).addresses
    providerID = node.json["spec"]?["providerID"]?.string
  }
}
