import Base

/// Whether and when an attempt is followed by another. Plan and status both ask here.
extension DesiredContainerState {
  /// An attempt that was told to end has not done its work, even if its code is 0.
  func shouldRestart(after exit: ContainerExit, by rules: RestartRules) -> Bool {
    isStoppedWithoutFailure || isReset || rules.restarts(after: exit)
      || (stop != nil && rules.policy != .never)
  }

  /// Whether the whole pod restarts and this container has not been started again yet. Like one of
  /// an earlier sandbox, such a container waits for the init containers.
  var isReset: Bool { spec.oci?.sandboxID == Self.resetSandbox }

  mutating func reset() { spec.oci?.sandboxID = Self.resetSandbox }

  private static let resetSandbox = "reset"

  /// The restarts in a row that came before the one behind this exit.
  func consecutiveRestarts(before exit: ContainerExit, _ backoff: RestartBackoff) -> Int {
    // The restart is ordered already, and counted.
    if exit.attempt < attempt { return max(0, consecutiveRestarts - 1) }
    let resetsBackoff =
      isStoppedWithoutFailure || exit.reason == .nodeShutdown
      || exit.ranMilliseconds >= backoff.resetAfter.milliseconds
    return resetsBackoff ? 0 : consecutiveRestarts
  }
}
