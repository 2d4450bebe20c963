import Objects

/// The conditions under which one container is restarted.
struct RestartRules: Equatable, Sendable {
  let policy: Pod.RestartPolicy
  /// The first rule that matches overrides the policy.
  var rules: [CoreV1.ContainerRestartRule] = []

  func restarts(after exit: ContainerExit) -> Bool {
    action(after: exit) != nil || policy.restarts(after: exit)
  }

  /// Returns whether the exit restarts all containers of the pod.
  func restartsPod(after exit: ContainerExit) -> Bool {
    action(after: exit) == "RestartAllContainers"
  }

  private func action(after exit: ContainerExit) -> String? {
    rules.first { rule in
      rule.exitCodes.map { $0.values.contains(Int64(exit.code)) == ($0.operator == "In") } ?? false
    }?.action
  }
}
