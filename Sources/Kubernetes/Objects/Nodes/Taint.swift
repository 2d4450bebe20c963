public import Base
import JSON

/// Keeps pods that do not tolerate it away from a node (core/v1 Taint).
public struct Taint: Hashable, Sendable {
  public var key: String
  public var value: String
  public var effect: Effect
  /// When a NoExecute taint was added. `tolerationSeconds` counts from this time.
  public var timeAdded: WallTime?

  public enum Effect: String, Sendable {
    case noSchedule = "NoSchedule"
    case preferNoSchedule = "PreferNoSchedule"
    case noExecute = "NoExecute"
  }

  public init(key: String, value: String = "", effect: Effect, timeAdded: WallTime? = nil) {
    self.key = key
    self.value = value
    self.effect = effect
    self.timeAdded = timeAdded
  }

  /// Returns nil for a taint without a key or with an unknown effect.
  public init?(_ taint: CoreV1.Taint) {
    guard !taint.key.isEmpty, let effect = Effect(rawValue: taint.effect) else { return nil }
    self.init(key: taint.key, value: taint.value, effect: effect, timeAdded: taint.timeAdded)
  }

  public var view: CoreV1.Taint {
    CoreV1.Taint {
      ($0.key, $0.value, $0.effect, $0.timeAdded) = (key, value, effect.rawValue, timeAdded)
    }
  }
}

/// A pod's toleration of node taints (core/v1 Toleration).
public struct Toleration: Equatable, Sendable {
  /// With the Exists operator, an empty key matches any key.
  public let key: String
  public let value: String
  /// Whether the operator is Exists, which matches any value.
  public let onlyExists: Bool
  /// The taint effect, or nil to match any effect.
  public let effect: Taint.Effect?
  /// How long a NoExecute taint is tolerated, or nil for forever.
  public let seconds: Int64?
  /// Whether the operator or the effect is unknown. Such a toleration matches no taint.
  private let isUnknown: Bool

  public init(_ toleration: CoreV1.Toleration) {
    key = toleration.key
    value = toleration.value
    onlyExists = toleration.operator == "Exists"
    effect = Taint.Effect(rawValue: toleration.effect)
    seconds = toleration.tolerationSeconds
    isUnknown =
      !["", "Equal", "Exists"].contains(toleration.operator)
      || (!toleration.effect.isEmpty && effect == nil)
  }

  public func tolerates(_ taint: Taint) -> Bool {
    !isUnknown && (effect == nil || effect == taint.effect) && (key.isEmpty || key == taint.key)
      && (onlyExists || value == taint.value)
  }
}
