/// The delay before a container restarts, as in the kubelet: none for the first restart, and then
/// `base`, doubling up to `longest`. It is reset after the container has run for `resetAfter`.
public struct RestartBackoff: Equatable, Sendable {
  public var base: Duration
  public var longest: Duration
  public var resetAfter: Duration

  public init(
    base: Duration = .seconds(10), longest: Duration = .seconds(300),
    resetAfter: Duration = .seconds(600)
  ) {
    precondition(base >= .zero && longest >= base, "a back-off grows from its base")
    self.base = base
    self.longest = longest
    self.resetAfter = resetAfter
  }

  /// Returns the delay after `restarts` consecutive restarts, which must not be negative.
  public func restartDelay(restarts: Int) -> Duration {
    precondition(restarts >= 0, "restarts are counted upward")
    guard restarts > 0 else { return .zero }
    var delay = base
    for _ in 1..<restarts {
      guard delay < longest else { break }
      delay = delay * 2
    }
    return min(delay, longest)
  }
}
