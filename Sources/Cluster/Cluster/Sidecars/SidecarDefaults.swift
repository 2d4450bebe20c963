import Base
import ClusterCore
public import CommandKit
import Linux
import NodeAgentCore

/// The default flags of a component that the user starts beside a store.
public enum SidecarDefaults {
  /// The flags that disable the defaults, because they show that the user configures the component
  /// manually or that it needs no store.
  private static let manualFlags = [
    "endpoints", "cacert", "cert", "key", "dir", "hollow", "table", "cleanup",
  ]
  /// The flags that are omitted from the defaults of a controller manager or scheduler. Several
  /// replicas may run, each on a free port, and no supervisor restarts them.
  private static let supervisedFlags = ["metrics-address", "lease-file", "cold-standby"]

  /// Returns the command's arguments, preceded by the defaults that they do not override.
  public static func argumentsWithDefaults(of command: Command, _ arguments: [String]) throws
    -> [String]
  {
    // The agent would read the cluster's directory as its own --dir.
    let environment = environmentVariables().filter { $0.key != "KEELSON_DIR" }
    guard case .arguments(let declare, _) = command.syntax, case let flags = declare(),
      let values = try? flags.parse(arguments, environment: environment)
    else { return arguments }
    func isGiven(_ name: String) -> Bool {
      flags.flags.contains { $0.name == name } && values.isGiven(name)
    }
    let node = isGiven("node") ? values.text("node") : nil
    guard !manualFlags.contains(where: isGiven), node.map(NodeStoreKeys.isValidNodeName) ?? true
    else {
      return arguments
    }
    guard let directory = try? ClusterDirectory(ClusterDirectory.defaultPath),
      let store = try? ClusterPlan.read(directory), store.isStoreOnly || store.membership != nil
    else { return arguments }
    let role = ClusterComponent.Role(rawValue: command.name)
    if store.membership != nil {
      // A controller manager or scheduler joins the election of the host's supervised replica.
      let isAllowed =
        role == nil ? command.name != "apiserver" && store.allowsSidecars : store.hasCAKeys
      guard isAllowed else { return arguments }
      guard node ?? store.hostName == store.hostName else {
        throw CommandError(
          "the node of this host is named \(store.hostName)", advice: "omit --node")
      }
    }
    let sidecars = SidecarPlan(store: store, directory: directory)
    let lock = try sidecars.lock()
    if command.name == "proxy", let node, let first = try sidecars.readPlan()?.nodes.first,
      node != first
    {
      throw CommandError("this host's proxy belongs to the node \(first); omit --node")
    }
    let plan = try sidecars.preparePlan(node: node, needsNetwork: role == nil)
    let rows = try plan.table(in: directory).rows.filter {
      $0.arguments.dropFirst().first == command.name
    }
    guard let row = rows.first(where: { $0.name == node }) ?? rows.first else {
      throw CommandError("\(command.name) needs the cluster network, which this host cannot create")
    }
    if role == nil, let other = try ClusterProcesses(directory: directory).process(row.name) {
      throw CommandError(
        "\(row.name) is already running beside the store in \(directory.path), "
          + "with PID \(other.pid)"
      )
    }
    if role == nil || store.membership == nil {
      // The PID file is for `keelson status` and `keelson store down`. Of several replicas, it
      // names the one that started last.
      try Files.replace(directory.pidFile(of: role?.rawValue ?? row.name), with: ownPIDFileLine())
    }
    try lock.unlock()
    let defaults = remainingFlags(of: row, isReplica: role != nil, isGiven: isGiven)
    return (command.name == "agent" ? ["--api-server-optional"] : []) + defaults + arguments
  }

  /// Returns the flags of a supervised process that apply to its sidecar.
  private static func remainingFlags(
    of row: ProcessTable.Row, isReplica: Bool, isGiven: (String) -> Bool
  ) -> [String] {
    var keepsFlag = true
    return row.arguments.dropFirst(2).filter { argument in
      guard let flag = argument.removingPrefix("--") else { return keepsFlag }
      let name = String(flag.split(atFirst: "=")?.before ?? flag[...])
      // The limits of the default audit log must not delete the files of the user's own log.
      let isOverridden =
        isGiven(name) || name.hasPrefix(bytes: "audit-log-") && isGiven("audit-log-path")
      keepsFlag =
        !isOverridden && argument != ComponentUser.flag
        && !(isReplica && supervisedFlags.contains(name))
      return keepsFlag
    }
  }
}
