import Base
import JSON

/// Tells the Deployment controller the sizes of a Deployment's ReplicaSets.
///
/// This is the contract between the core and a controller of rollouts outside of it. A Deployment
/// is steered while it has `strategyAnnotation` and the ConfigMap `switchName` exists. A new
/// template then gets a ReplicaSet, but no pod until an order says so. When either goes, a plain
/// rolling update takes over from wherever the rollout stands.
public struct ReplicaOverride: Equatable, Sendable {
  /// The size of each set in percent of `spec.replicas`, by its `pod-template-hash`. So scaling
  /// needs no new order. A set that is not named gets no pods.
  public var percents: [String: Int64]
  /// The Deployment's condition `Progressing` shows this text.
  public var message: String
  /// The rollout counts as failed while the template with this hash is the Deployment's.
  public var rejected: String?

  /// The order is this annotation of the Deployment.
  public static let annotation = "keelson.dev/steering"
  /// The user writes this annotation. Its value means nothing to the core.
  public static let strategyAnnotation = "keelson.dev/strategy"
  public static let switchNamespace = "kube-system"
  public static let switchName = "deployment-steering"

  public init(percents: [String: Int64], message: String, rejected: String? = nil) {
    self.percents = percents
    self.message = message
    self.rejected = rejected
  }

  /// Reads the annotation's value. Returns nil for a text that is no order of this version.
  public init?(_ text: String) {
    guard let json = try? JSONValue(parsing: Bytes(text)) else { return nil }
    guard json["version"] == 1, let sizes = json["percents"]?.object else { return nil }
    self.init(
      percents: [:], message: json["message"]?.string ?? "", rejected: json["rejected"]?.string)
    for size in sizes.members {
      guard let percent = size.value.int64, (0...100).contains(percent) else { return nil }
      percents[size.name] = percent
    }
  }

  public var text: String {
    var sizes = JSONObject()
    for (hash, percent) in percents.sorted(by: <) { sizes[hash] = .number(JSONNumber(percent)) }
    var json = JSONObject()
    json["version"] = 1
    json["percents"] = .object(sizes)
    json["message"] = .string(message)
    json["rejected"] = rejected.map(JSONValue.string)
    return JSONValue.object(json).text()
  }

  /// Returns the number of pods that a percentage stands for, rounded up.
  public static func pods(atPercent percent: Int64, of replicas: Int64) -> Int64 {
    (replicas * percent + 99) / 100
  }
}
