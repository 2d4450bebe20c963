import Base
import ClusterCore
public import CommandKit
import Linux

extension Command {
  public static let machine = Command(
    CommandTable(
      program: "keelson machine", summary: "Set up one host over SSH, or list the hosts.",
      rows: [machineCreate, machineList]),
    name: "machine")

  private static let machineList = Command(
    "ls", summary: "List the cluster's hosts, like keelson hosts list."
  ) {
    .forClusterCommand("keelson machine ls")
  } run: { flags, arguments in
    runCommand(flags, arguments) { _ in hosts.run(["list"] + arguments) }
  }

  private static let machineCreate = Command(
    "create", summary: "Install Keelson on a host, and join it to this host's cluster."
  ) {
    var flags = FlagSet.forClusterCommand("keelson machine create", operands: "NAME")
    flags.declare("generic-ip-address", .text, help: "IPv4 address of the host (required)")
    flags.declare(
      "generic-ssh-user", .text, help: "SSH user: root, or a user with passwordless sudo")
    flags.declare("generic-ssh-port", .text, help: "SSH port")
    flags.declare("generic-ssh-key", .text, help: "file with the SSH private key")
    flags.declare("ssh-config", .text, help: "SSH configuration file")
    flags.declare(
      "driver", .text, default: "generic", help: "only generic, an existing host, is supported")
    flags.declare(
      "roles", .text, default: "node",
      help: "roles of the host: \"all\", or a comma-separated list of store, control-plane and node"
    )
    flags.declare("no-join", .boolean, help: "only install the program; this needs no cluster")
    return flags
  } run: { flags, arguments in
    runCommand(flags, arguments) { values in
      guard !values.boolean("no-join") else {
        return runOnEventLoop { loop in
          try await runOnRemoteHosts(RemoteHost(values).provisionWithThisProgram(), loop: loop)
          printOutput("Next, run 'keelson swarm init' or 'keelson swarm join' on that host.")
          return 0
        }
      }
      return runOnCluster(flags, arguments) { values, plan, directory, loop in
        let (host, membership) = (try RemoteHost(values), try plan.requireMembership())
        try plan.requireControlPlane()
        let token = JoinTokens.create(in: plan, roles: host.host.roles, ttl: .seconds(120))
        let join = host.join(membership.host.address, createToken: token)
        let state = try await directory.run([host.provisionWithThisProgram(), join], loop: loop)
        printOutput(state.contents?.text ?? "", terminator: "")
        return 0
      }
    }
  }
}

extension RemoteHost {
  fileprivate init(_ values: FlagValues) throws {
    guard values.text("driver") == "generic" else {
      throw InvalidFlagError(
        "--driver: only generic is supported; create the host with your provider's tools")
    }
    guard values.operands.count == 1, let address = IPv4Address(values.text("generic-ip-address"))
    else { throw InvalidFlagError("expected NAME and an IPv4 address in --generic-ip-address") }
    let host = Host(name: values.operands[0], address: address, roles: try values.roles())
    if let validationError = host.validationError { throw InvalidFlagError(validationError) }
    let ssh = try sshCommandLine(
      config: values.nonEmptyText("ssh-config"), key: values.nonEmptyText("generic-ssh-key"),
      user: values.nonEmptyText("generic-ssh-user"), port: values.nonEmptyText("generic-ssh-port"))
    self.init(host, destination: "\(address)", ssh: ssh)
  }

  fileprivate func provisionWithThisProgram() throws -> HostStep {
    provision(with: try Files.read(try Machine.executablePath()))
  }
}
