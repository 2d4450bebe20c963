import Base
import ClusterCore
public import CommandKit

extension Command {
  /// Docker Swarm's names for `init`, `join`, `token create` and `reset`.
  public static let swarmHosts = Command(
    CommandTable(
      program: "keelson swarm",
      summary: "Create, join or leave a cluster with Docker Swarm's commands.",
      rows: [swarmInit, swarmJoin, swarmJoinToken, swarmLeave]), name: "swarm")

  private static let swarmInit = Command("init", summary: "Create a cluster, like keelson init.") {
    hostFlags("keelson swarm init", operands: "")
  } run: { flags, arguments in
    runCommand(flags, arguments) { initialize.run(hostArguments($0) + $0.operands) }
  }

  private static let swarmJoin = Command("join", summary: "Join a cluster, like keelson join.") {
    var flags = hostFlags("keelson swarm join", operands: "ADDRESS")
    flags.declare(
      "token", .text, help: "join token, or - to read it from standard input (required)")
    flags.declare(
      "roles", .text, default: "node",
      help: "roles of this host: node for a worker, all for a manager")
    return flags
  } run: { flags, arguments in
    runCommand(flags, arguments) { values in
      let operands =
        values.operands.map(withoutPort) + [values.nonEmptyText("token")].compactMap(\.self)
      return join.run(hostArguments(values) + ["--roles", values.text("roles")] + operands)
    }
  }

  private static let swarmJoinToken = Command(
    "join-token", summary: "Create a join token, like keelson token create.",
    operands: .words(["worker", "manager"])
  ) {
    var flags = FlagSet.forClusterCommand("keelson swarm join-token", operands: "worker|manager")
    flags.declare("quiet", letter: "q", .boolean, help: "print only the token")
    return flags
  } runOnCluster: { values, plan, directory, loop in
    guard [["worker"], ["manager"]].contains(values.operands) else {
      throw InvalidFlagError("expected worker or manager")
    }
    let create = JoinTokens.create(in: plan, roles: values.operands == ["worker"] ? .node : .all)
    let line = try await directory.run(create, loop: loop).contents?.text ?? ""
    printOutput(values.boolean("quiet") ? "\(try JoinToken(in: line))" : line)
    return 0
  }

  private static let swarmLeave = Command(
    "leave", summary: "Remove this host from its cluster, like keelson reset."
  ) {
    var flags = FlagSet.forClusterCommand("keelson swarm leave")
    flags.declare(
      "force", letter: "f", .boolean,
      help: "leave even if the cluster is unreachable, or would stop working without this host")
    flags.declareConfirmationFlag()
    return flags
  } run: { flags, arguments in
    runCommand(flags, arguments) { _ in reset.run(arguments) }
  }

  private static func hostFlags(_ command: String, operands: String) -> FlagSet {
    var flags = FlagSet.forClusterCommand(command, operands: operands)
    flags.declare(
      "advertise-addr", .text, help: "IPv4 address that other hosts use to reach this host")
    flags.declare("name", .text, help: "name of this host and its Node (default: the hostname)")
    return flags
  }

  private static func hostArguments(_ values: FlagValues) -> [String] {
    let flags = [
      ("dir", values.nonEmptyText("dir")), ("name", values.nonEmptyText("name")),
      ("address", values.nonEmptyText("advertise-addr").map(withoutPort)),
    ]
    return flags.compactMap { flag, value in value.map { "--\(flag)=\($0)" } }
  }

  /// Removes Docker's standard port, which scripts often include.
  private static func withoutPort(_ address: String) -> String {
    address.hasSuffix(bytes: ":2377") ? String(address.dropLast(5)) : address
  }
}
