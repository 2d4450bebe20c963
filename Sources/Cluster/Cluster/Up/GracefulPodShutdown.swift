import Base
import ClusterCore
import CommandKit
import EventLoop
import Linux
import NodeAgent
import NodeAgentCore

/// Stops the pods at the start of `keelson down` and `keelson reset`. While all components still
/// run, the node agents remove their pods from the Services, run their hooks and stop their
/// containers.
struct GracefulPodShutdown {
  let plan: ClusterPlan
  let directory: ClusterDirectory
  let loop: EventLoop

  /// The default grace period. It is short enough that all pods, including critical ones, stop
  /// within the timeout of the systemd unit.
  static let gracePeriodDefault = "5m"

  func run(gracePeriod: Duration, steps: StepPrinter) async throws {
    let processes = try ClusterProcesses(directory: directory)
    // In a multi-host cluster, include nodes without pods, so that they stop accepting new pods.
    let nodes = try plan.nodes.filter { try processes.process($0) != nil }
      .filter { try plan.membership != nil || !processes.podSupervisors(of: $0).isEmpty }
    guard !nodes.isEmpty, gracePeriod > .zero else { return }
    let seconds = min(
      Int(gracePeriod.components.seconds), EvictionTerminationSettings.graceSecondsLimit)
    var request = NodeShutdownRequest(
      id: Hex.zeroPadded(Machine.randomUInt64()), boot: try HostBootIdentity.bootID(),
      graceSeconds: seconds, criticalGraceSeconds: min(seconds, 30))
    request.preservesPods = true
    request.drains = try plan.otherHosts(in: directory).contains { $0.roles.contains(.node) }
    do {
      let all = nodes.map { NodeShutdownFiles(NodeDirectory(directory.nodePath($0))) }
      // Do not overwrite an active request from `keelson node shutdown`.
      for files in all where (try? files.activeRequest())?.preservesPods != false {
        try files.writeRequest(request)
      }
      for files in all { try await wait(for: files) }
      steps.printStep("containers", "stopped gracefully")
    } catch {
      let reason = error.messageWithoutAdvice
      printError("Warning: stopping the pods without their hooks and grace periods: \(reason)")
    }
  }

  /// Cancels the request of a `keelson down` that was interrupted.
  func cancel() throws {
    for node in plan.nodes {
      let files = NodeShutdownFiles(NodeDirectory(directory.nodePath(node)))
      if (try? files.activeRequest())?.preservesPods == true { try files.cancelRequest() }
    }
  }

  private func wait(for files: NodeShutdownFiles) async throws {
    guard let request = try files.activeRequest() else { return }
    func wait(for goal: [NodeShutdownRequest.Progress], within limit: Duration, _ failure: String)
      async throws
    {
      try await loop.pollUntil(within: limit, { CommandError(failure) }) { () -> Bool? in
        guard try files.activeRequest() == request else { return true }
        return try files.progress(of: request).map(goal.contains) == true ? true : nil
      }
    }
    try await wait(
      for: [.stopping, .stopped, .reported], within: ClusterStatus.timeout * 4,
      "the node agent is not responding, or is of an earlier release")
    try await wait(for: [.stopped, .reported], within: request.timeMax, "timed out")
    // Ignore a timeout, because the store may have no quorum.
    try? await wait(for: [.reported], within: .seconds(request.drains ? 2 : 1), "")
  }
}

extension FlagSet {
  mutating func declareGracePeriodForPods(noHooksWith condition: String = "0s") {
    declare(
      "grace-period", .duration, default: GracefulPodShutdown.gracePeriodDefault,
      help: "maximum termination grace period for pods; with \(condition), they get no preStop "
        + "hook and at most 10s")
  }
}

extension FlagValues {
  func gracePeriodForPods() throws -> Duration {
    guard duration("grace-period") >= .zero else {
      throw CommandError("--grace-period is negative", advice: "use a duration such as 30s")
    }
    return duration("grace-period")
  }
}
