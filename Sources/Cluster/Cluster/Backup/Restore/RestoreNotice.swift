import Base
import ClusterCore
import CommandKit
import EventLoop
import JSON
import Linux

/// The message by which a restored host stops the servers that it has replaced.
///
/// The message only names the restored host. Its receiver verifies that host's certificate against
/// the CA, and asks it whether the receiver is still part of the cluster.
struct RestoreNotice {
  let directory: ClusterDirectory
  let loop: EventLoop

  /// Notifies the replaced servers. Returns when to do so again, or nil if none is left.
  func send() async throws -> Duration? {
    let plan = try ClusterPlan.existing(in: directory)
    let membership = try plan.requireMembership()
    let saved = try ReplacedServers(in: directory)
    var replaced = saved
    replaced.update(servers: membership.servers)
    if replaced != saved { try replaced.save(in: directory) }
    for address in replaced.addresses {
      // These hosts are expected to be off.
      _ = try? await BootstrapClient(folder: directory, loop: loop).notify(
        address, ["address": .string("\(membership.host.address)")], plan)
    }
    return replaced.addresses.isEmpty ? nil : .seconds(1)
  }

  /// Stops this host if the restored cluster at the address in `body` has no place for it.
  func receive(_ body: JSONValue, logger: Logger) async throws {
    let plan = try ClusterPlan.existing(in: directory)
    // With a single CA, a node's serving certificate could pass for that of a control plane host.
    guard plan.roles.isServer, !plan.hasOneAuthority,
      let address = body["address"]?.string.flatMap({ IPv4Address($0) })
    else { return }
    // A host that is rejoining gets its data only after the store has listed its member.
    let hasData = plan.members.contains { MemberData(path: directory.data(of: $0.name)).exists }
    let response = try await BootstrapClient(folder: directory, loop: loop)
      .ask(.registration, ["checksMember": .bool(hasData)], plan.withOnlyServer(at: address))
    let shutdown = HostShutdown(directory: directory, logger: logger)
    if response["isRemoved"]?.bool == true {
      try shutdown.start(because: "the cluster was restored on \(address), without this host")
      try shutdown.recordRemoval(of: try plan.requireMembership().host)
    } else if response["hasMember"]?.bool == false {
      try shutdown.start(
        because: "the cluster was restored on \(address); run 'keelson up --server \(address)'")
    }
  }
}

extension ReplacedServers {
  init(in directory: ClusterDirectory) throws {
    let path = Self.path(in: directory)
    self.init(Files.exists(path) ? try? JSONValue(parsing: try Files.read(path)) : nil)
  }

  func save(in directory: ClusterDirectory) throws {
    try Files.update(Self.path(in: directory), to: Bytes(json.text(.indented) + "\n"))
  }

  private static func path(in directory: ClusterDirectory) -> String {
    directory.run + "/replaced-servers.json"
  }
}

extension ClusterPlan {
  /// Returns a plan whose requests go to the control plane host at `address`.
  func withOnlyServer(at address: IPv4Address) -> ClusterPlan {
    var plan = self
    plan.membership?.servers = HostList([Host(name: "", address: address, roles: .controlPlane)])
    return plan
  }
}
