/// The terms on which a node ends a pod that is not at fault: under pressure, or at a shutdown.
public struct DisruptionSettings: Hashable, Sendable {
  /// The pod gets its own grace period, but no more than this.
  public var graceSecondsMax: Int
  /// The pod leaves its Services before its grace period begins.
  public var drains: Bool

  /// The terms of a hard eviction.
  static let immediate = DisruptionSettings(graceSecondsMax: 1, drains: false)
  /// The node waits no longer than this to hear that proxies have dropped the pod.
  static let drainSecondsMax = 5
  /// The longest grace period that flags and files may name: a day.
  public static let graceSecondsLimit = 86_400

  func isStricter(than other: DisruptionSettings?) -> Bool {
    guard let other else { return true }
    if graceSecondsMax == other.graceSecondsMax { return other.drains && !drains }
    return graceSecondsMax < other.graceSecondsMax
  }
}
