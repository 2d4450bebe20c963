import Base
import ClusterCore
import CommandKit

/// The flags of `up` that change a host in a multi-host cluster.
extension HostChange {
  static func declare(in flags: inout FlagSet) {
    flags.declare("address", .text, help: "new IPv4 address of this host in a multi-host cluster")
    flags.declare(
      "api-address", .text,
      help: "new virtual IP of the API server in a multi-host cluster, or \"none\"")
    flags.declare(
      "roles", .text,
      help: "new roles of this host in a multi-host cluster: \"all\", or a comma-separated list "
        + "of store, control-plane and node")
    flags.declare(
      "token", .text,
      help: "join token that authorizes a change of this host's roles (see --roles), or - to "
        + "read the token from standard input; not needed on a control plane host")
  }

  init(_ values: FlagValues) throws(InvalidFlagError) {
    self.init()
    forcesNewCluster = values.boolean("force-new-cluster")
    // An environment variable that was meant for `init` or `join` must not change the host.
    if values.isOnCommandLine("address") { address = try values.address("address") }
    if values.isOnCommandLine("api-address") {
      let isNone = values.text("api-address") == "none"
      apiAddress = .some(isNone ? nil : try values.address("api-address"))
    }
    if values.isOnCommandLine("roles") { roles = try values.roles() }
    guard values.isOnCommandLine("token") else { return }
    guard roles != nil else { throw InvalidFlagError("--token requires --roles") }
    token = JoinToken(values.text("token") == "-" ? readLine() ?? "" : values.text("token"))
    guard token != nil else {
      throw InvalidFlagError("--token: expected a join token in the format ID.SECRET.PIN")
    }
  }
}
