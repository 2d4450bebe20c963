import Base

/// Whether and when an attempt is followed by another. Plan and status both ask here.
extension ContainerOrder {
  /// An attempt that was told to end has not done its work, even if its code is 0.
  func isRepeated(after exit: ContainerExit, by policy: Pod.RestartPolicy) -> Bool {
    isCalledOff || policy.restarts(after: exit) || (stop != nil && policy != .never)
  }

  /// The restarts in a row that came before the one behind this exit.
  func streak(before exit: ContainerExit, _ backoff: RestartBackoff) -> Int {
    // The restart is ordered already, and counted.
    if exit.attempt < attempt { return max(0, streak - 1) }
    let isFresh =
      isCalledOff || exit.reason == .nodeShutdown
      || exit.ranMilliseconds >= backoff.resetAfter.milliseconds
    return isFresh ? 0 : streak
  }
}
