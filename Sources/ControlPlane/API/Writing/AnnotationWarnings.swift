import JSON
import Objects
import Planning
import Registry

/// Warns of annotations for rollouts that will have no effect. Without a word, a user would rely on
/// a revert or a canary that never comes.
enum AnnotationWarnings {
  static func content(of intent: Intent) -> [String] {
    switch intent {
    case .create(let kind, let object): warnings(about: object, of: kind)
    case .update(let old, let new): old.objectKey.map { warnings(about: new, of: $0.kind) } ?? []
    default: []
    }
  }

  private static func warnings(about object: JSONObject, of kind: Kind) -> [String] {
    // A ReplicaSet carries copies of its Deployment's annotations.
    guard kind != .replicaSet else { return [] }
    return warnings(in: object["metadata"], at: "metadata", of: kind)
      + warnings(
        in: object["spec"]?["template"]?["metadata"], at: "spec.template.metadata", of: .pod)
  }

  private static func warnings(in metadata: JSONValue?, at place: String, of kind: Kind) -> [String]
  {
    guard let annotations = metadata?["annotations"] else { return [] }
    return RolloutAnnotation.allCases.compactMap { annotation in
      guard let value = annotations[annotation.rawValue]?.string,
        let advice = annotation.advice(on: value, in: kind)
      else { return nil }
      return "\(place).annotations[\(annotation.rawValue)]: has no effect; \(advice)"
    }
  }
}
