import Base
import ClusterCore
import CommandKit
import Docker
import DockerCore

extension Command {
  /// Creates a subcommand with Docker's exit codes: 125 for an invalid flag, and 1 for any other
  /// failure.
  ///
  /// `usage` has the form `node rm NODE...`, and also determines the allowed number of operands.
  static func swarmSubcommand(
    _ usage: String, _ summary: String,
    flags declare: @escaping @Sendable (inout FlagSet) -> Void = { _ in },
    run body: @escaping @Sendable (SwarmInvocation) async throws -> Void
  ) -> Command {
    let words = usage.split(byte: " ").map(String.init)
    let (verb, operandNames) = (words[1], words.dropFirst(2))
    let requiredCount = operandNames.count { !$0.hasPrefix("[") }
    let counts = requiredCount...(usage.contains("...") ? Int.max : operandNames.count)
    let aliases = [
      "ls": ["list"], "rm": words[0] == "stack" ? ["remove", "down"] : ["remove"], "deploy": ["up"],
    ]
    return Command(verb, aliases: aliases[verb] ?? [], summary: summary) {
      var flags = FlagSet(
        command: "keelson \(words[0]) \(verb)", operands: operandNames.joined(separator: " "))
      declare(&flags)
      flags.declareAPIAccessFlags()
      return flags
    } run: { flags, arguments in
      let (flagArguments, command) =
        flags.split(dockerArguments: arguments, hasCommand: usage.contains("COMMAND"))
      let code = runCommand(flags, flagArguments) { values in
        runOnEventLoop { loop in
          guard counts.contains(values.operands.count) else {
            throw CommandError("wrong number of arguments", advice: "usage: keelson \(usage)")
          }
          let swarm = SwarmSession(
            try values.apiClient(loop: loop), output: { printOutput($0) }, warn: { printError($0) })
          var shared = values
          shared.allowsUndeclaredFlags = true
          do {
            try await body(
              SwarmInvocation(values: shared, operands: values.operands + command, swarm: swarm))
            return 0
          } catch is SwarmInvocation.AlreadyReportedError {
            return 1
          }
        }
      }
      return code == 2 ? 125 : code
    }
  }
}

/// Declares the flags that several Swarm subcommands share.
enum SwarmFlags {
  static func declareFormatFlag(_ flags: inout FlagSet) {
    flags.declare(
      "format", .text, default: "table",
      help: "output format: table, json, a Go template, or 'table TEMPLATE'")
  }

  static func declareListFlags(_ flags: inout FlagSet) {
    declareFormatFlag(&flags)
    flags.declare(
      "filter", letter: "f", .repeated, help: "filter the output by KEY=VALUE, such as name=web")
    flags.declare("quiet", letter: "q", .boolean, help: "print only IDs")
  }

  static func declareTaskListFlags(_ flags: inout FlagSet) {
    declareListFlags(&flags)
    flags.declare("no-trunc", .boolean, help: "do not truncate IDs and errors")
  }

  static func declareInspectFlags(_ flags: inout FlagSet) {
    flags.declare("format", letter: "f", .text, help: "output format: json or a Go template")
    flags.declare("pretty", .boolean, help: "print YAML instead of JSON")
  }

  static func declareWaitFlags(_ flags: inout FlagSet, detaches: Bool = false) {
    flags.declare(
      "detach", letter: "d", .boolean, default: "\(detaches)",
      help: "exit immediately instead of waiting for the service tasks to start or stop")
    flags.declare("quiet", letter: "q", .boolean, help: "suppress progress output")
    flags.declare(
      "timeout", .duration, default: "30m",
      help: "maximum time to wait for the tasks of each service to start or stop")
  }

  static func declareRegistryFlags(_ flags: inout FlagSet) {
    flags.declare(
      "with-registry-auth", .boolean,
      help: "ignored (accepted for Docker compatibility); to configure registry credentials, "
        + "see 'keelson help images'")
  }
}
