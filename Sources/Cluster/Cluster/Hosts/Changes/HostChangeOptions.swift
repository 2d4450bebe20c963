import Base
import ClusterCore
import CommandKit

/// The flags of `up` that change the address or the roles of a host in a multi-host cluster.
struct HostChangeOptions {
  private(set) var address: IPv4Address?
  private(set) var roles: HostRoles?
  private(set) var token: JoinToken?

  static func declare(in flags: inout FlagSet) {
    flags.declare(
      "address", .text, help: "new IPv4 address of this host in a multi-host cluster")
    flags.declare(
      "roles", .text,
      help: "new roles of this host in a multi-host cluster: \"all\", or a comma-separated list "
        + "of store, control-plane and node")
    flags.declare(
      "token", .text,
      help: "join token that authorizes a change of this host's roles (see --roles), or - to "
        + "read the token from standard input; not "
        + "needed on a control plane host")
  }

  init() {}

  init(_ values: FlagValues) throws(BadFlag) {
    // An environment variable that was meant for `init` or `join` must not change the host.
    func isOnCommandLine(_ name: String) -> Bool { values.source(of: name) == .commandLine }
    if isOnCommandLine("address") { address = try values.address("address") }
    if isOnCommandLine("roles") { roles = try values.roles() }
    guard isOnCommandLine("token") else { return }
    guard roles != nil else { throw BadFlag("--token requires --roles") }
    token = JoinToken(values.text("token") == "-" ? readLine() ?? "" : values.text("token"))
    guard token != nil else {
      throw BadFlag("--token: expected a join token in the format ID.SECRET.PIN")
    }
  }
}

extension CommandError {
  init(_ error: HostChangeError) {
    self.init(error.message, advice: error.advice)
  }
}
