import Base
import JSON

/// Overrides the replica counts that the Deployment controller gives a Deployment's ReplicaSets.
///
/// An external rollout controller writes it to `annotation`. Overrides apply while the Deployment
/// has `strategyAnnotation` and the ConfigMap `switchName` exists. A new template then gets a
/// ReplicaSet, but no pods until an override specifies them. If either is removed, a normal rolling
/// update continues from the current state.
public struct ReplicaOverride: Equatable, Sendable {
  /// The replicas of each ReplicaSet, by `pod-template-hash`. They are percentages of
  /// `spec.replicas`, so that scaling needs no new override. An unlisted ReplicaSet gets no pods.
  public var percents: [String: Int64]
  /// The message of the Deployment's `Progressing` condition.
  public var message: String
  /// The hash of a rejected pod template. The rollout counts as failed until the template changes.
  public var rejected: String?

  public static let annotation = "keelson.dev/steering"
  /// The annotation that the user sets. The Deployment controller ignores its value.
  public static let strategyAnnotation = "keelson.dev/strategy"
  public static let switchNamespace = "kube-system"
  public static let switchName = "deployment-steering"

  public init(percents: [String: Int64], message: String, rejected: String? = nil) {
    self.percents = percents
    self.message = message
    self.rejected = rejected
  }

  /// Parses the annotation's value. Returns nil if it is invalid or has another version.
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

  /// Returns the number of pods for a percentage, rounded up.
  public static func podCount(atPercent percent: Int64, of replicas: Int64) -> Int64 {
    (replicas * percent + 99) / 100
  }
}
