public import Base
import JSON
import NetworkModel
import ObjectRules
public import Objects
public import ReconcilerKit

extension ObjectStatusExplainer {
  /// Returns the key prefixes under `/nodes/` that must be read to explain an Ingress.
  public static func nodeKeyPrefixes(for object: StoredObject, in view: ClusterView) -> [Bytes] {
    guard let key = object.objectKey, key.kind == .ingress else { return [] }
    return view.objects(.node).flatMap { node in
      ["actual", "desired/ingress"].map { Bytes("/nodes/\(node.meta.name)/\($0)/") }
    }
  }

  func explain(ingress: StoredObject) -> StatusExplanation {
    var explanation =
      isPartial ? explainReportedState(of: ingress) : explainAssignment(of: ingress)
    // Without the class, its defaults are unknown.
    guard !isPartial || IngressClasses.findClass(for: ingress.json, in: view) != nil else {
      return explanation
    }
    let stated = explanation.sentence
    let differences = NginxDifferences.clauses(for: ingress, in: view).filter {
      !stated.contains(bytes: $0.removingPrefix(NginxDifferences.rejectionPrefix) ?? $0)
    }
    if !differences.isEmpty {
      explanation.note = "Unlike in ingress-nginx, " + differences.joined(separator: "; ")
    }
    return explanation
  }

  private func explainAssignment(of ingress: StoredObject) -> StatusExplanation {
    let placement = IngressNodeAssignment(ingress, in: view)
    let isServed = !placement.addresses.isEmpty
    let state = "\(ingress.title) is \(isServed ? "only partly served" : "not served")"
    if isServed, let backend = placement.record?.policy.authBackend,
      let cause = explainMissingEndpoints(of: backend)
    {
      return cause.prependingEffect("\(ingress.title) returns 500 for its auth-url")
    }
    if let fault = placement.problems.first(where: { $0.reason != .ignoredAnnotation }) {
      var explanation = StatusExplanation(state, formatAsClause(of: fault.message))
      explanation.notes = placement.problems.map(\.message)
      return explanation
    }
    guard let record = placement.record else {
      return StatusExplanation(
        "\(ingress.title) is not handled by Keelson",
        "it has no IngressClass with the controller \(IngressClasses.controller)")
    }
    let hint = placement.problems.first.map { formatAsClause(of: $0.message) }
    guard isServed else {
      let nodeCause = placement.records.keys.sorted().compactMap(explainProblem(ofNode:)).first
      let wait = StatusExplanation(
        "'keelson proxy' has not loaded it on any node yet", suggestion: hint)
      return (explainMissingLeader(of: "ingress") ?? nodeCause ?? wait).prependingEffect(state)
    }
    for (host, backend) in record.passthroughBackends.sorted(by: { $0.key < $1.key }) {
      guard let cause = explainMissingEndpoints(of: backend) else { continue }
      return cause.prependingEffect("\(ingress.title) closes the TLS connections for \(host)")
    }
    for backend in record.routes.flatMap(\.backends) {
      guard let cause = explainMissingEndpoints(of: backend) else { continue }
      return cause.prependingEffect("\(ingress.title) returns 503")
    }
    let backends = record.routes.flatMap(\.backends) + record.passthroughBackends.values
    if let cause = explainBlockingPolicy(from: placement.records.keys.sorted(), to: Set(backends)) {
      return cause.prependingEffect("\(ingress.title) fails some or all requests")
    }
    let mode = record.policy.usesPassthrough ? ", with TLS passthrough" : ""
    return StatusExplanation(
      "\(ingress.title) is served at \(formatList(placement.addresses))\(mode)", suggestion: hint)
  }

  /// Returns nil if the backend is external, or if its port has a ready endpoint.
  private func explainMissingEndpoints(of backend: IngressRoute.Backend) -> StatusExplanation? {
    let key = ObjectKey(.service, namespace: backend.service.namespace, name: backend.service.name)
    guard backend.externalHost.isEmpty, let service = view[key] else { return nil }
    guard readyEndpointCount(of: service) > 0 else { return explain(service: service) }
    guard readyEndpointCount(of: service, onPort: backend.port) == 0 else { return nil }
    let port = backend.port.isEmpty ? "its unnamed port" : "its port \(backend.port)"
    return StatusExplanation(
      "\(service.title) has no ready endpoints for \(port)",
      suggestion: "give the port the same name in the Service and in its EndpointSlices, or "
        + "check its targetPort")
  }

  /// Uses the status and the events, for a user who may not read the classes and the nodes.
  private func explainReportedState(of object: StoredObject) -> StatusExplanation {
    let (ingress, warning) = (NetworkingV1.Ingress(object), newestWarningMessage(about: object))
    let addresses = ingress.status.loadBalancer.ingress.map { $0.ip.isEmpty ? $0.hostname : $0.ip }
    guard !addresses.isEmpty else {
      return StatusExplanation(
        "\(object.title) is not served", warning ?? "no controller has given it an address",
        suggestion: warning == nil ? "ask an administrator to check its IngressClass" : nil)
    }
    let paths = ingress.spec.rules.flatMap { $0.http?.paths ?? [] }
    for backend in paths.map(\.backend) + [ingress.spec.defaultBackend].compactMap(\.self) {
      guard let name = backend.service?.name else { continue }
      let effect = "\(object.title) returns 503"
      guard let service = view[ObjectKey(.service, namespace: object.meta.namespace, name: name)]
      else { return StatusExplanation(effect, "service/\(name) does not exist") }
      if CoreV1.Service(service).spec.type != "ExternalName", readyEndpointCount(of: service) == 0 {
        return explain(service: service).prependingEffect(effect)
      }
    }
    let state = "\(object.title) is served at \(formatList(addresses))"
    return StatusExplanation(
      state + (warning.map { ", but its last warning was that \($0)" } ?? ""))
  }
}
