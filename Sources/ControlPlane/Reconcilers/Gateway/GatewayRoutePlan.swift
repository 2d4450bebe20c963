import Base
import JSON
import NetworkModel
import Objects
import ReconcilerKit

/// Computes the status of an HTTPRoute or GRPCRoute, and the `IngressRecord`s for its nodes.
struct GatewayRoutePlan {
  private(set) var records: [String: IngressRecord] = [:]
  /// The entries of `status.parents`, including those of other controllers.
  private(set) var parents: [JSONValue] = []
  private var rules: [RouteRule] = []
  private var unresolved: GatewayProblem?
  private var bytes = 0
  private let route: StoredObject
  private let key: ObjectKey
  private let view: ClusterView
  private let reservations: HostnameReservations

  init(_ route: StoredObject, key: ObjectKey, in view: ClusterView, at now: WallTime) {
    (self.route, self.key, self.view, reservations) = (
      route, key, view, HostnameReservations(in: view)
    )
    parseRules()
    let controller = JSONValue.string(GatewayAPI.controller)
    let previous = route.json["status"]?["parents"]?.array ?? []
    parents = previous.filter { $0["controllerName"] != controller }
    for parent in route.json["spec"]?["parentRefs"]?.array ?? [] {
      guard
        let target = GatewayAPI.referencedKey(parent, of: GatewayAPI.gateway, from: key.namespace),
        let gateway = Gateway(target, reservations: reservations, in: view)
      else { continue }
      let old = previous.first { $0["controllerName"] == controller && $0["parentRef"] == parent }
      var rejection: GatewayProblem?
      var reported: [GatewayProblem] = []
      do { reported = try attachRoutes(to: gateway, through: parent) } catch { rejection = error }
      parents.append([
        "parentRef": parent, "controllerName": controller,
        "conditions": makeConditions(rejection, reported).statusJSON(
          replacing: old, of: route, at: now),
      ])
    }
    // Two controllers must not keep reordering each other's entries.
    if Set(parents) == Set(previous) { parents = previous }
  }

  private func makeConditions(_ rejection: GatewayProblem?, _ reported: [GatewayProblem])
    -> [Condition]
  {
    var invalid = rules.compactMap(\.problem)
    let hasOneRoute = records.values.allSatisfy { $0.routes.count == 1 }
    let hasNoValidRule = invalid.count == rules.count || hasOneRoute && !reported.isEmpty
    invalid += reported
    let rejection = rejection ?? (hasNoValidRule ? invalid.first : nil)
    var conditions = [
      Condition("Accepted", unless: rejection), Condition("ResolvedRefs", unless: unresolved),
    ]
    if rejection == nil, let first = invalid.first {
      conditions.append(
        Condition("PartiallyInvalid", "True", first.reason, "Dropped Rule: \(first.message)"))
    }
    return conditions
  }

  private mutating func parseRules() {
    var resolver = BackendResolver(view)
    for json in route.json["spec"]?["rules"]?.array ?? [[:]] {
      var rule = RouteRule(json, isGRPC: key.kind == GatewayAPI.grpcRoute)
      for reference in json["backendRefs"]?.array ?? [] {
        var backend: IngressRoute.Backend?
        do { backend = try resolveBackend(reference, with: &resolver) } catch {
          unresolved = unresolved ?? error
        }
        rule.targets.append(IngressRoute.Target(backend, weight: reference["weight"]?.int64 ?? 1))
      }
      rules.append(rule)
    }
  }

  private func resolveBackend(_ reference: JSONValue, with resolver: inout BackendResolver)
    throws(GatewayProblem) -> IngressRoute.Backend
  {
    guard let service = GatewayAPI.referencedKey(reference, of: .service, from: key.namespace)
    else { throw GatewayProblem("InvalidKind", "a backend must be a Service") }
    let isGRPC = key.kind == GatewayAPI.grpcRoute
    let kind = isGRPC ? GatewayAPI.grpcRoute : GatewayAPI.httpRoute
    guard GatewayAPI.isReferencePermitted(service, from: kind, in: key.namespace, view)
    else { throw .notPermitted(service) }
    let requiresTLS = view.objects(GatewayAPI.backendTLSPolicy, in: service.namespace).contains {
      ($0.json["spec"]?["targetRefs"]?.array ?? []).contains {
        GatewayAPI.referencedKey($0, of: .service, from: service.namespace) == service
      }
    }
    guard !requiresTLS else {
      throw GatewayProblem(
        "UnsupportedProtocol",
        "service/\(service.name) has a BackendTLSPolicy, which is not supported")
    }
    let port = IntOrString.int(Int32(clamping: reference["port"]?.int64 ?? 0))
    do {
      return try resolver.resolveBackend(service, port: port, scheme: isGRPC ? .h2c : nil)
    } catch {
      throw GatewayProblem("BackendNotFound", error.message)
    }
  }

  /// Adds the rules for one `parentRefs` entry to `records`. Returns the problems nodes report.
  private mutating func attachRoutes(to gateway: Gateway, through parent: JSONValue)
    throws(GatewayProblem) -> [GatewayProblem]
  {
    // Hostnames can be reserved for a namespace. A route may use those of its own namespace and
    // those of its Gateway's namespace.
    let namespaces = [key.namespace, gateway.object.meta.namespace]
    var record = IngressRecord(createRevision: route.createRevision, routes: [])
    for listener in try gateway.attachedListeners(for: route, parent: parent, in: view)
    where listener.problem == nil {
      for host in listener.matchingHostnames(of: route) {
        if let conflictMessage = reservations.conflictMessage(to: host, in: namespaces) {
          throw GatewayProblem("HostReserved", conflictMessage)
        }
        if HostPatternSet.isPattern(host) {
          record.policy.hostPatterns = reservations.allowedHostPatterns(of: namespaces)
        }
        var routes = rules.flatMap { $0.makeRoutes(host: host, on: listener) }
        for index in routes.indices {
          routes[index].gateway = "\(namespaces[1])/\(gateway.object.meta.name)"
        }
        bytes += IngressRecord(createRevision: 0, routes: routes).json.bytes.count
        guard bytes <= NodeIngressRecords.bytesMax else {
          throw GatewayProblem(
            "UnsupportedValue",
            "the rules for all listeners and hostnames exceed 512 KiB; split the route")
        }
        record.routes += routes
      }
    }
    guard !record.routes.isEmpty else { return [] }
    let nodes = IngressServingNodes(
      record, named: NodeIngressRecords.recordName(of: key), of: gateway.gatewayClass, in: view)
    records.merge(nodes.records) { first, second in
      var merged = first
      merged.routes += second.routes
      merged.policy.hostPatterns.entries.merge(second.policy.hostPatterns.entries) { $0 && $1 }
      return merged
    }
    let reasons: [IngressProblem.Reason: String] = [
      .badPath: "UnsupportedValue", .conflict: "Conflict",
    ]
    return nodes.problems.compactMap { fault in
      reasons[fault.reason].map { GatewayProblem($0, fault.message) }
    }
  }
}
