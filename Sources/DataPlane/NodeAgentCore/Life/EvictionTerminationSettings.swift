/// How a node terminates a pod because of resource pressure or a shutdown.
public struct EvictionTerminationSettings: Hashable, Sendable {
  /// The upper limit for the pod's own grace period.
  public var graceSecondsMax: Int
  /// Whether the pod is removed from its Services before its grace period starts.
  public var drains: Bool

  /// The settings for a hard eviction.
  static let immediate = EvictionTerminationSettings(graceSecondsMax: 1, drains: false)
  /// The maximum time that the node waits for proxies to drop the pod.
  static let drainSecondsMax = 5
  /// The longest grace period that flags and files may specify: one day.
  public static let graceSecondsLimit = 86_400

  func isStricter(than other: EvictionTerminationSettings?) -> Bool {
    guard let other else { return true }
    if graceSecondsMax == other.graceSecondsMax { return other.drains && !drains }
    return graceSecondsMax < other.graceSecondsMax
  }
}
