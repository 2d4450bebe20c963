public import Base
import JSON
import NetworkModel
import ObjectRules
public import Objects
public import ReconcilerKit

extension Explainer {
  /// Returns the prefixes of the node keys that the view needs to explain an Ingress.
  public static func nodeKeyPrefixes(for object: StoredObject, in view: ClusterView) -> [Bytes] {
    guard let key = object.objectKey, key.kind == .ingress else { return [] }
    return view.objects(.node).flatMap { node in
      ["actual", "desired/ingress"].map { Bytes("/nodes/\(node.meta.name)/\($0)/") }
    }
  }

  func explain(ingress: StoredObject) -> Explanation {
    let placement = IngressPlacement(ingress, in: view)
    let isServed = !placement.addresses.isEmpty
    let state = "\(ingress.title) is \(isServed ? "only partly served" : "not served")"
    if let fault = placement.faults.first(where: { $0.reason != .ignoredAnnotation }) {
      var explanation = Explanation(state, formatAsClause(of: fault.message))
      explanation.notes = placement.faults.map(\.message)
      return explanation
    }
    guard let record = placement.record else {
      return Explanation(
        "\(ingress.title) is not handled by Keelson",
        "it has no IngressClass with the controller \(IngressClasses.controller)")
    }
    let hint = placement.faults.first.map { formatAsClause(of: $0.message) }
    guard isServed else {
      let nodeCause = placement.records.keys.sorted().compactMap(explainProblem(ofNode:)).first
      let wait = Explanation("'keelson proxy' has not loaded it on any node yet", suggestion: hint)
      return (explainMissingLeader(of: "ingress") ?? nodeCause ?? wait).prependingEffect(state)
    }
    let services = record.backends.map(\.service).compactMap {
      view[ObjectKey(.service, namespace: $0.namespace, name: $0.name)]
    }
    if let empty = services.first(where: { readyEndpointCount(of: $0) == 0 }) {
      return explain(service: empty).prependingEffect("\(ingress.title) returns 503")
    }
    return Explanation(
      "\(ingress.title) is served at \(formatList(placement.addresses))", suggestion: hint)
  }
}
