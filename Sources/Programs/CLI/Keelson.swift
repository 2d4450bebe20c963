import Base
import Cluster
import CommandKit
import Daemons
import Linux
import Manual
import NodeAgent

/// The command line: every role and every verb is a subcommand.
public enum Keelson {
  public static func main() {
    Machine.boundHeap()
    Machine.exit(run(arguments: ProcessArguments.texts))
  }

  private static func run(arguments: [String]) -> Int32 {
    if isDaemon(arguments) { OOMScore.protectDaemon() }
    return commands.run(arguments)
  }

  private static func isDaemon(_ arguments: [String]) -> Bool {
    let daemons: [Command] = [
      .supervise, .keeper, .apiServer, .controllerManager, .scheduler, .agent, .proxy, .dns,
    ]
    return arguments.starts(with: ["store", "serve"])
      || daemons.contains { $0.name == arguments.first }
  }

  /// Each command's row stands in the file of that command.
  static let commands: CommandTable = CommandTable(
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
      .reconcile,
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
