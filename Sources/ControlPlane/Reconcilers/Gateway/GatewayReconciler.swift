import Base
import JSON
public import Objects
public import ReconcilerKit

/// Implements Gateway API by sending `IngressRecord`s to the nodes, as for Ingresses. A Gateway's
/// record has its ports and certificates, and each route has its own record.
public struct GatewayReconciler: Reconciler {
  public let name = "gateway"
  public let collections: [KeyCollection] = [
    .objects(.customResourceDefinition), .customObjects, .objects(.service), .objects(.secret),
    .objects(.namespace), .objects(.node), .nodes,
  ]

  private static let kinds = [GatewayAPI.gateway] + GatewayAPI.routes

  public init() {}

  public func affectedKeys(old: StoredObject?, new: StoredObject?, in view: ClusterView)
    -> [WorkKey]
  {
    var all: [WorkKey] { Self.kinds.flatMap { view.objects($0) }.map { .key($0.key) } }
    var dependents: [WorkKey] {
      NodeIngressRecords.ownerKeys(of: Self.kinds, affectedBy: old, new, in: view)
    }
    guard let key = (new ?? old)?.objectKey else { return dependents }
    if key.kind == .namespace, old?.meta.labels != new?.meta.labels { return all }
    // Requeue everything: a certificate can make a listener available to routes, and routes do not
    // refer to its Secret.
    if key.kind == .secret, !dependents.isEmpty { return all }
    guard key.kind.group == GatewayAPI.group else { return dependents }
    if old?.json["spec"] == new?.json["spec"], old?.meta.annotations == new?.meta.annotations {
      return [.object(key)]
    }
    guard Self.kinds.contains(key.kind) else { return [.object(key)] + all }
    let parents = [old, new].compactMap(\.self).flatMap(GatewayAPI.referencedKeys).filter {
      $0.kind == GatewayAPI.gateway
    }
    return ([key] + parents).map(WorkKey.object) + dependents
  }

  public func reconcile(_ key: WorkKey, in view: ClusterView, context: inout PlanContext)
    -> ReconcilePlan
  {
    guard case .key(.object(let key)) = key else { return .nothing }
    // Wait for the first complete list, because after a restart the node records are listed before
    // the custom objects.
    guard view.syncedRevision > 0 else { return .waiting(for: 1) }
    if key.kind == GatewayAPI.gatewayClass, let object = view[key],
      GatewayAPI.isKeelsonClass(object)
    {
      let accepted = Condition(
        "Accepted", unless: Gateway.parametersProblem(withParametersOf: object.json["spec"]))
      let conditions = [accepted].statusJSON(
        replacing: object.json["status"], of: object, at: context.now)
      return ReconcilePlan(Self.statusUpdateSteps(object, status: ["conditions": conditions]))
    }
    if key.kind == GatewayAPI.gateway,
      let gateway = Gateway(key, reservations: HostnameReservations(in: view), in: view)
    {
      let plan = GatewayPlan(gateway, key: key, in: view)
      return ReconcilePlan(
        plan.steps
          + Self.statusUpdateSteps(gateway.object, status: plan.gatewayStatus(at: context.now)))
    }
    if GatewayAPI.routes.contains(key.kind), let route = view[key] {
      let plan = GatewayRoutePlan(route, key: key, in: view, at: context.now)
      let isCurrent = plan.parents == route.json["status"]?["parents"]?.array ?? []
      let status =
        isCurrent ? [] : Self.statusUpdateSteps(route, status: ["parents": .array(plan.parents)])
      return ReconcilePlan(NodeIngressRecords.syncSteps(plan.records, of: key, in: view) + status)
    }
    let removals = NodeIngressRecords.syncSteps([:], of: key, in: view)
    guard !removals.isEmpty, let former = view[key] else { return ReconcilePlan(removals) }
    // Reset the Gateway's status before removing its node records, because the records are the only
    // evidence that Keelson managed it.
    let waiting = ["Accepted", "Programmed"].map {
      Condition($0, "Unknown", "Pending", "Waiting for controller")
    }
    let conditions = waiting.statusJSON(
      replacing: former.json["status"], of: former, at: context.now)
    return ReconcilePlan(
      Self.statusUpdateSteps(former, status: ["conditions": conditions]) + removals)
  }

  private static func statusUpdateSteps(_ object: StoredObject, status: JSONValue) -> [WriteStep] {
    guard object.json["status"] != status else { return [] }
    var json = object.json
    json["status"] = status
    return [WriteStep([.updateStatus(from: object, to: json)])]
  }
}
