import Base
import ClusterCore
import CommandKit
import EventLoop
import Linux
import NodeAgent
import NodeAgentCore

extension Command {
  static let node = Command(
    CommandTable(
      program: "keelson node", summary: "List, label, drain and shut down nodes.",
      rows: swarmNodeVerbs + [nodeShutdown, nodeResume]),
    name: "node")

  private static let nodeShutdown = Command(
    "shutdown", summary: "Gracefully stop all pods on a node before the host shuts down."
  ) {
    var flags = nodeFlags("shutdown")
    flags.declare(
      "grace-period", .duration, default: "20s",
      help: "maximum termination grace period for regular pods")
    flags.declare(
      "critical-grace-period", .duration, default: "10s",
      help: "maximum termination grace period for critical pods, which are stopped last")
    return flags
  } runAsync: { values, loop in
    let shutdown = NodeShutdownRequest(
      id: Hex.zeroPadded(Machine.randomUInt64()), boot: try HostBootIdentity.bootID(),
      graceSeconds: try values.graceSeconds("grace-period"),
      criticalGraceSeconds: try values.graceSeconds("critical-grace-period"))
    let files = try values.shutdownFiles()
    try files.writeRequest(shutdown)
    try await waitForShutdown(files, within: shutdown.timeMax, on: loop)
    printOutput(
      "All pods have stopped and their status is updated. The node rejects new pods "
        + "until you reboot or run 'keelson node resume'.")
    return 0
  }

  private static let nodeResume = Command(
    "resume", summary: "Cancel a shutdown so that the node accepts pods again."
  ) {
    nodeFlags("resume")
  } runAsync: { values, _ in
    try values.shutdownFiles().cancelRequest()
    printOutput("The shutdown is canceled. The node accepts pods again.")
    return 0
  }

  private static func nodeFlags(_ verb: String) -> FlagSet {
    var flags = FlagSet(command: "keelson node \(verb)")
    flags.declare(
      "dir", .text, help: "data directory of the node agent, as set by its --dir flag (required)")
    return flags
  }

  /// Waits until the node's current shutdown has completed, even if another caller requested it.
  private static func waitForShutdown(
    _ files: NodeShutdownFiles, within timeMax: Duration, on loop: EventLoop
  ) async throws {
    let responseTimeout = Duration.seconds(15)
    let stages: [(goal: [NodeShutdownRequest.Progress], limit: Duration, failure: String)] = [
      ([.stopping, .stopped, .reported], responseTimeout, "the node agent is not responding"),
      ([.stopped, .reported], timeMax, "timed out waiting for pods to stop"),
      (
        [.reported], responseTimeout,
        "all pods have stopped, but their status has not been written to the store"
      ),
    ]
    for (goal, limit, failure) in stages {
      let advice =
        "see the node agent's log; the shutdown stays in effect until you reboot or run "
        + "'keelson node resume'"
      try await loop.pollUntil(within: limit, { CommandError(failure, advice: advice) }) {
        guard let shutdown = try files.activeRequest() else {
          throw CommandError("the node shutdown was canceled before it completed")
        }
        return try files.progress(of: shutdown).flatMap(goal.firstIndex)
      }
    }
  }
}

extension FlagValues {
  fileprivate func shutdownFiles() throws(InvalidFlagError) -> NodeShutdownFiles {
    let directory = NodeDirectory(text("dir"))
    guard isGiven("dir"), directory.isUsed else {
      let example = ClusterDirectory.defaultPath + "/nodes/n1"
      throw InvalidFlagError(
        "--dir must be set to the data directory of a node agent, such as \(example)")
    }
    return NodeShutdownFiles(directory)
  }

  fileprivate func graceSeconds(_ name: String) throws(InvalidFlagError) -> Int {
    let seconds = Int(duration(name).components.seconds)
    guard (0...EvictionTerminationSettings.graceSecondsLimit).contains(seconds) else {
      throw InvalidFlagError("--\(name): expected a duration from 0s to 24h")
    }
    return seconds
  }
}
