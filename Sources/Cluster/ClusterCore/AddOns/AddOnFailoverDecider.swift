public import Base

/// Decides whether a control plane host runs an add-on in place of the host that owns it.
///
/// That host, the standby, is the first live host by name. No lock is needed, because two standbys
/// of the monitoring add-on would only send duplicate notifications.
public struct AddOnFailoverDecider: Sendable {
  /// Whether this host should be the standby, and since when.
  private var state: (isWanted: Bool, since: Instant)?

  public enum Step: Equatable, Sendable {
    /// Starts the add-on on this host. It is repeated for as long as the standby is needed.
    case start
    case stop
    /// Keeps the add-on running, because this host has become its owner.
    case keep
  }

  private static let startDelay = Duration.seconds(20)
  /// The delay lets the standby send notifications that the alerts about the owner are resolved.
  private static let stopDelay = Duration.seconds(60)

  public init() {}

  /// `owner` is the host on which the add-on is enabled, or nil if it is disabled.
  public mutating func nextStep(
    localHost: String, owner: String?, liveHosts: Set<String>, isRunning: Bool, at now: Instant
  ) -> Step? {
    guard let owner, owner != localHost else {
      state = nil
      return !isRunning ? nil : owner == nil ? .stop : .keep
    }
    let isNeeded = !liveHosts.contains(owner) && liveHosts.union([localHost]).min() == localHost
    let since = state?.isWanted == isNeeded ? state?.since ?? now : now
    state = (isNeeded, since)
    if isNeeded { return now - since >= Self.startDelay ? .start : nil }
    return isRunning && now - since >= Self.stopDelay ? .stop : nil
  }
}
