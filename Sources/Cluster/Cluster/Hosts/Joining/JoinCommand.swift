import Base
import ClusterCore
public import CommandKit
import Cryptography
import EventLoop
import JSON
import Linux

extension Command {
  public static let join = Command(
    "join", summary: "Join this host to a cluster that was created with keelson init."
  ) {
    var flags = FlagSet.forClusterCommand("keelson join", operands: "ADDRESS TOKEN|-")
    flags.declareHostFlags(roles: "node")
    flags.declare(
      "agent-flag", .repeated,
      help: "flag for this host's node agent (kubelet), as NAME=VALUE; can be repeated; overrides "
        + "the cluster's agent flag of the same name")
    flags.declareAsInUp("external-address")
    flags.declareFirewallRules(default: "is the control plane host's setting")
    flags.declareAsInUp("foreground")
    return flags
  } runAsync: { values, loop in
    let (directory, steps) = (try ClusterDirectory(clusterPath(values)), StepPrinter())
    let plan = try await directory.run(try HostJoin(values).steps, loop: loop, steps: steps).files
      .requirePlan()
    steps.printHeading(
      "Joined the cluster in \(formatSeconds(steps.elapsed)) s with the roles \(plan.roles).")
    let members = plan.otherServers(with: .store).count + 1
    if plan.roles.contains(.store), members.isMultiple(of: 2) {
      printOutput(
        "The store has \(members) members, which tolerate no more failures than "
          + "\(members - 1) would. Add one more host with the store role.")
    }
    return try values.stayInForegroundIfRequested(for: directory)
  }
}

extension HostJoin {
  fileprivate init(_ values: FlagValues) throws {
    guard values.operands.count == 2 else {
      throw InvalidFlagError(
        "expected ADDRESS and TOKEN; run 'keelson token create' on a control plane "
          + "host to get them")
    }
    // "-" reads the token from standard input, because a command line is visible to all users of
    // the host.
    let text = values.operands[1] == "-" ? readLine() ?? "" : values.operands[1]
    guard let token = JoinToken(text) else {
      throw InvalidFlagError(
        "invalid join token: expected groups of 6, 20 and 32 hexadecimal digits separated by dots")
    }
    self.init(
      through: serverName(in: values.operands[0]), token: token, name: try values.hostName(),
      roles: try values.roles())
    let options = try ClusterOptions(common: values)
    agentFlags = try ClusterOptions.validatedAgentFlags(options.lists[.agentFlags].added)
    address = try values.address("address")
    (externalAddress, addsFirewallRules) = (options.externalAddress, options.addsFirewallRules)
    if !agentFlags.isEmpty, try values.roles() == .store {
      throw InvalidFlagError("--agent-flag has no effect on a host that has only the role store")
    }
  }
}
