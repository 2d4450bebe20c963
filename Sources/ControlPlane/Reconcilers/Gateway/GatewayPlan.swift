import Base
import JSON
import NetworkModel
import Objects
import ReconcilerKit

/// Computes a Gateway's status, and the `IngressRecord`s that configure the nodes to serve it.
struct GatewayPlan {
  let steps: [WriteStep]
  private let gateway: Gateway
  private let nodes: IngressServingNodes
  private var listeners: [GatewayListener]
  private var attachedRoutes: [String: Int64] = [:]
  private var problem: GatewayProblem?

  init(_ gateway: Gateway, key: ObjectKey, in view: ClusterView) {
    (self.gateway, listeners, problem) = (gateway, gateway.listeners, gateway.problem)
    var record = IngressRecord(createRevision: gateway.object.createRevision, routes: [])
    let valid = listeners.filter { $0.problem == nil }
    record.listeners = valid.compactMap(\.endpoint)
    record.certificates = valid.compactMap(\.certificate)
    if record.certificates.flatMap(\.hosts).contains(where: HostPatternSet.isPattern) {
      record.policy.hostPatterns = HostnameReservations(in: view).allowedHostPatterns(of: [
        key.namespace
      ])
    }
    if let thumbprint = ACMENames.accountThumbprint(for: gateway.object, in: view) {
      record.routes = listeners.filter {
        $0.endpoint?.usesTLS == true && $0.rejection == nil && !HostPatternSet.isPattern($0.host)
      }
      .map { IngressRoute(challengesFor: $0.host, thumbprint: thumbprint) }
    }
    if record.json.bytes.count > NodeIngressRecords.bytesMax {
      problem = GatewayProblem("Invalid", "the certificates exceed 512 KiB; split the Gateway")
    }
    nodes = IngressServingNodes(
      record, named: NodeIngressRecords.recordName(of: key), of: gateway.gatewayClass, in: view)
    steps = NodeIngressRecords.syncSteps(problem == nil ? nodes.records : [:], of: key, in: view)
    for fault in nodes.problems {
      for index in listeners.indices { listeners[index].applyNodeProblem(fault) }
    }
    for route in view.members(of: .ingresses(referencing: key)) {
      let attached = (route.json["spec"]?["parentRefs"]?.array ?? [])
        .filter {
          GatewayAPI.referencedKey($0, of: GatewayAPI.gateway, from: route.meta.namespace) == key
        }
        .flatMap { (try? gateway.attachedListeners(for: route, parent: $0, in: view)) ?? [] }
      for name in Set(attached.map(\.name)) { attachedRoutes[name, default: 0] += 1 }
    }
  }

  private var pending: GatewayProblem? {
    if let problem { return GatewayProblem("Invalid", problem.message) }
    if !nodes.addresses.isEmpty, nodes.isLoaded, steps.isEmpty { return nil }
    return GatewayProblem(
      "Pending", nodes.problems.first?.message ?? "waiting for the nodes to load the listeners")
  }

  func gatewayStatus(at now: WallTime) -> JSONValue {
    let previous = gateway.object.json["status"]
    var accepted = Condition("Accepted", unless: problem)
    var programmed = Condition("Programmed", unless: pending)
    if pending == nil { programmed.message = nodes.problems.first?.message ?? "" }
    let invalid = listeners.compactMap { each in
      each.problem.map { "listener \(each.name): \($0.message)" }
    }
    if problem == nil, let message = invalid.first {
      let hasAccepted = listeners.contains { $0.rejection ?? $0.conflict == nil }
      accepted = Condition("Accepted", hasAccepted ? "True" : "False", "ListenersNotValid", message)
      if invalid.count == listeners.count {
        programmed = Condition("Programmed", "False", "Invalid", message)
      }
    }
    return [
      "addresses": .array(
        nodes.addresses.prefix(16).map { ["type": "IPAddress", "value": .string($0)] }),
      "conditions": [accepted, programmed].statusJSON(
        replacing: previous, of: gateway.object, at: now),
      "listeners": .array(
        listeners.map { status(of: $0, among: previous?["listeners"]?.array ?? [], at: now) }),
    ]
  }

  private func status(of listener: GatewayListener, among previous: [JSONValue], at now: WallTime)
    -> JSONValue
  {
    let conflict = listener.conflict
    let conditions = [
      Condition("Accepted", unless: listener.rejection ?? conflict),
      Condition("ResolvedRefs", unless: listener.unresolved),
      Condition(
        "Conflicted", conflict == nil ? "False" : "True", conflict?.reason ?? "NoConflicts",
        conflict?.message ?? ""),
      Condition(
        "Programmed",
        unless: listener.problem.map { GatewayProblem("Invalid", $0.message) } ?? pending),
    ]
    let old = previous.first { $0["name"]?.string == listener.name }
    return [
      "name": .string(listener.name), "attachedRoutes": .number(attachedRoutes[listener.name] ?? 0),
      "supportedKinds": .array(
        listener.kinds.map { ["group": .string($0.group), "kind": .string($0.name)] }),
      "conditions": conditions.statusJSON(replacing: old, of: gateway.object, at: now),
    ]
  }
}
