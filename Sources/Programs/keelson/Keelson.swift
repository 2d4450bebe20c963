import Base
import Linux
import NodeAgent

/// The one executable: every role and every verb is a subcommand.
@main
enum Keelson {
  static func main() {
    Machine.boundHeap()
    Machine.exit(run(arguments: ProcessArguments.texts))
  }

  /// Not on the main actor: threads and loops that a command starts must not inherit it.
  private nonisolated static func run(arguments: [String]) -> Int32 {
    if isDaemon(arguments) { OOMScore.protectDaemon() }
    return commands.run(arguments)
  }

  private nonisolated static func isDaemon(_ arguments: [String]) -> Bool {
    let daemons: [Command] = [
      .supervise, .keeper, .apiServer, .controllerManager, .scheduler, .agent, .proxy, .dns,
    ]
    return arguments.starts(with: ["store", "serve"])
      || daemons.contains { $0.name == arguments.first }
  }

  /// Each command's row stands in the file of that command.
  nonisolated static let commands: CommandTable = CommandTable(
    program: "keelson",
    summary: "A Raft-replicated store that speaks etcd v3, and what is fastened to it.",
    rows: [
      .store,
      .up,
      .status,
      .down,
      .initialize,
      .join,
      .token,
      .hosts,
      .reset,
      .upgrade,
      .fleet,
      .certs,
      .apply,
      .delete,
      .get,
      .why,
      .page,
      .gone,
      .top,
      .rollout,
      .demo,
      .net,
      .image,
      .app,
      .pipeline,
      .compose,
      .service, .stack, .secret, .config,
      .addOn,
      .registry,
      .apiServer,
      .controllerManager,
      .scheduler,
      .agent,
      .node,
      .proxy,
      .dns,
      .marathon,
      .offers,
      .monitor,
      .supervise, .keeper, .recorded,
      .podSupervisor, .supervisorTemplate, .probeRunner,
      .simulate,
      .completion, .complete,
      .version,
    ],
    pages: manualPages)
}

/// Prints on standard output at once: `print` would keep it in a buffer, which `Machine.exit`
/// drops.
func say(_ text: String, terminator: String = "\n") {
  do {
    try StandardStream.output.write(Bytes(text + terminator))
  } catch {
    exit(afterLosingOutput: error, quietly: 0)
  }
}

/// Ends the program because its output cannot be written. A reader that is gone, as behind
/// `| head`, is no news, and gives the exit code `code`.
func exit(afterLosingOutput error: Errno, quietly code: Int32) -> Never {
  guard error != .brokenPipe else { Machine.exit(code) }
  complain("Error: cannot write the output: \(error)")
  Machine.exit(max(code, 1))
}

/// Says on standard error what went wrong.
func complain(_ message: String) {
  do {
    try StandardStream.error.write(Bytes(message + "\n"))
  } catch {
    // Nobody listens: the exit code still tells.
  }
}

/// The environment as a dictionary, for flags' defaults.
func environmentVariables() -> [String: String] {
  var variables: [String: String] = [:]
  for assignment in Machine.environment {
    guard let (name, value) = assignment.split(atFirst: "=") else { continue }
    variables[String(name)] = String(value)
  }
  return variables
}
