import JSON
import NetworkModel
import Objects
import ReconcilerKit
import Registry

/// Warns about rollout annotations that have no effect. Otherwise a user would rely on a rollback
/// or a canary that never happens.
enum AnnotationWarnings {
  private static let names =
    RolloutAnnotation.allCases.map(\.rawValue)
    + [TrafficWeights.annotation, ReplicaOverride.strategyAnnotation]

  static func warnings(of intent: WriteIntent) -> [String] {
    switch intent {
    case .create(let kind, let object): warnings(about: object, of: kind)
    case .update(let old, let new): old.objectKey.map { warnings(about: new, of: $0.kind) } ?? []
    default: []
    }
  }

  private static func warnings(about object: JSONObject, of kind: Kind) -> [String] {
    // A ReplicaSet carries copies of its Deployment's annotations.
    guard kind != .replicaSet else { return [] }
    let template = AnyKind.Workload(object).spec.template
    return warnings(in: object.metadata.annotations, at: "metadata", of: kind)
      + warnings(in: template.metadata.annotations, at: "spec.template.metadata", of: .pod)
  }

  private static func warnings(in annotations: StringMap, at path: String, of kind: Kind)
    -> [String]
  {
    guard !annotations.isEmpty else { return [] }
    return names.compactMap { name in
      guard let value = annotations[name], let advice = advice(on: name, value, in: kind)
      else { return nil }
      return "\(path).annotations[\(name)]: has no effect; \(advice)"
    }
  }

  private static func advice(on name: String, _ value: String, in kind: Kind) -> String? {
    switch name {
    case TrafficWeights.annotation:
      guard kind == .service else { return "set it on a Service" }
      guard TrafficWeights(value) == nil else { return nil }
      return #"expected a label and weights from 0 to 100, such as "track: stable=95, canary=5""#
    case ReplicaOverride.strategyAnnotation:
      return kind == .deployment ? nil : "set it in the top-level metadata of a Deployment"
    default: return RolloutAnnotation(rawValue: name)?.validationMessage(on: value, in: kind)
    }
  }
}
