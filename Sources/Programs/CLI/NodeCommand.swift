import Base
import CommandKit
import EventLoop
import Linux
import NodeAgent
import NodeAgentCore

extension Command {
  static let node = Command(
    CommandTable(
      program: "keelson node", summary: "List, label and drain nodes, or shut one down.",
      rows: swarmNodeVerbs + [nodeShutdown, nodeResume]),
    name: "node")

  private static let nodeShutdown = Command(
    "shutdown", summary: "End all pods of a node, and wait until that is reported."
  ) {
    var flags = nodeFlags("shutdown")
    flags.declare(
      "grace-period", .duration, default: "20s", help: "the most that an ordinary pod gets to end")
    flags.declare(
      "critical-grace-period", .duration, default: "10s",
      help: "the most that a critical pod gets, after all others have ended")
    return flags
  } run: { flags, arguments in
    runCommand(flags, arguments) { values in
      onLoop { loop in
        let shutdown = NodeShutdown(
          id: Hex.digits(Machine.randomWord()), boot: try HostIdentity.boot(),
          graceSeconds: try values.graceSeconds("grace-period"),
          criticalGraceSeconds: try values.graceSeconds("critical-grace-period"))
        let files = try values.shutdownFiles()
        try files.announce(shutdown)
        try await follow(files, within: shutdown.timeMax, on: loop)
        say("All pods have ended and are reported. The node takes none until a reboot or a resume.")
        return 0
      }
    }
  }

  private static let nodeResume = Command(
    "resume", summary: "Call a shutdown off, so that the node takes pods again."
  ) {
    nodeFlags("resume")
  } run: { flags, arguments in
    runCommand(flags, arguments) { values in
      onLoop { _ in
        try values.shutdownFiles().withdraw()
        say("No shutdown is announced any more.")
        return 0
      }
    }
  }

  private static func nodeFlags(_ verb: String) -> FlagSet {
    var flags = FlagSet(command: "keelson node \(verb)")
    flags.declare("dir", .text, help: "the node's folder, as its agent has it (required)")
    return flags
  }

  /// Follows whichever announcement stands, so that two callers both see the end.
  private static func follow(_ files: ShutdownFiles, within timeMax: Duration, on loop: EventLoop)
    async throws
  {
    let patience = Duration.seconds(15)
    let stages: [(goal: [NodeShutdown.Progress], limit: Duration, failure: String)] = [
      ([.stopping, .stopped, .reported], patience, "the node's agent does not answer"),
      ([.stopped, .reported], timeMax, "some pods have not ended in time"),
      ([.reported], patience, "all pods have ended, but the store has not heard of it"),
    ]
    for (goal, limit, failure) in stages {
      let advice = "see the agent's log; the shutdown stands until a reboot or keelson node resume"
      try await loop.awaiting(within: limit, { CommandError(failure, advice: advice) }) {
        guard let shutdown = try files.announcement() else {
          throw CommandError("the shutdown was called off")
        }
        return try files.progress(of: shutdown).flatMap(goal.firstIndex)
      }
    }
  }
}

extension FlagValues {
  fileprivate func shutdownFiles() throws(BadFlag) -> ShutdownFiles {
    let folder = NodeDirectory(text("dir"))
    guard isGiven("dir"), folder.isUsed else {
      let example = ClusterDirectory.defaultPath + "/nodes/n1"
      throw BadFlag("--dir: expected the folder of a node's agent, such as \(example)")
    }
    return ShutdownFiles(folder)
  }

  fileprivate func graceSeconds(_ name: String) throws(BadFlag) -> Int {
    let seconds = Int(duration(name).components.seconds)
    guard (0...DisruptionTerms.graceSecondsLimit).contains(seconds) else {
      throw BadFlag("--\(name): 0s to 24h")
    }
    return seconds
  }
}
