import Base
import Cluster
import ClusterCore
import CommandKit
import Daemons
import Linux
import NodeAgent

/// The `keelson` program. Every component and every client tool is a subcommand.
public enum Keelson {
  public static func main() {
    Machine.limitHeapRetention()
    Machine.enableHardwareChecksums()
    Machine.exit(run(arguments: ProcessArguments.texts))
  }

  private static func run(arguments: [String]) -> Int32 {
    if arguments.isEmpty, Machine.environmentValue("CNI_COMMAND") != nil {
      return KeelsonCNIPlugin.run()
    }
    if isDaemon(arguments) { OOMScore.protectCurrentProcess() }
    // A DNS query takes microseconds, and would otherwise wait milliseconds for CPU time behind a
    // busy pod.
    if arguments.first == Command.dns.name { CPUPriority.preferLowLatency() }
    var arguments = withCommandFirst(arguments)
    do { arguments = try PrivilegeDropper.dropPrivileges(ifRequestedBy: arguments) } catch {
      printError("cannot drop privileges: \(error)")
      return 1
    }

    ProcessProblemsFile.createFile()
    if let code = Help.run(ifRequestedBy: arguments) { return code }
    guard let sidecar = components.first(where: { $0.name == arguments.first }) else {
      return commands.run(arguments)
    }
    do {
      return sidecar.run(
        try SidecarDefaults.argumentsWithDefaults(of: sidecar, Array(arguments.dropFirst())))
    } catch {
      printError("\(sidecar.name): \((error as? CommandError)?.message ?? "\(error)")")
      return 1
    }
  }

  /// The commands that can run as sidecars.
  private static let components: [Command] = [
    .apiServer, .controllerManager, .scheduler, .agent, .proxy, .dns,
  ]

  private static func isDaemon(_ arguments: [String]) -> Bool {
    let daemons = [.supervise, .hostAgent] + components
    return arguments.starts(with: ["store", "serve"])
      || daemons.contains { $0.name == arguments.first }
  }

  /// Moves global flags from before the command to after it, for input such as `-n team get pods`.
  private static func withCommandFirst(_ arguments: [String]) -> [String] {
    let movable = ["-n", "--namespace", "--kubeconfig", "--context", "--dir"]
    var rest = arguments[...]
    while let word = rest.first,
      movable.contains(String(word.split(atFirst: "=")?.before ?? word[...]))
    {
      rest = rest.dropFirst(word.contains(byte: "=") ? 1 : 2)
    }
    guard !rest.isEmpty else { return arguments }
    // Insert the flags directly after the command's name, because later arguments may belong to
    // another program.
    let depth = max(1, commands.resolve(rest).count)
    return Array(rest.prefix(depth)) + arguments[..<rest.startIndex] + rest.dropFirst(depth)
  }

  /// All commands, including internal ones. A new command must be listed in `CommandGroup`.
  static let commands = CommandTable(
    program: "keelson", summary: Help.productSummary,
    rows: listedCommands.rows + CommandGroup.internalCommands + [
      .recordPID, .foreground, .complete,
    ],
    substitutes: CommandGroup.substitutes)

  /// The commands that help and shell completion offer.
  static let listedCommands = CommandTable(
    program: "keelson", summary: Help.productSummary,
    rows: CommandGroup.all.flatMap { $0.common + $0.others })
}
