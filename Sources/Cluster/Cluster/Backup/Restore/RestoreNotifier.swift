import Base
import ClusterCore
import CommandKit
import EventLoop
import JSON
import Linux

/// Notifies the store and control plane hosts that a restored host has replaced. `RestoreConflict`
/// decides whether they stop.
///
/// The message only names the restored host. The receiver verifies that host's certificate against
/// the CA, and then asks it whether the receiver is still part of the cluster.
struct RestoreNotifier {
  let directory: ClusterDirectory
  let loop: EventLoop

  /// Returns when to notify the servers again, or nil if none is left.
  func notifyPreRestoreServers() async throws -> Duration? {
    let plan = try ClusterPlan.readExisting(in: directory)
    let membership = try plan.requireMembership()
    let saved = try PreRestoreServers(in: directory)
    var replaced = saved
    replaced.update(servers: membership.servers)
    if replaced != saved { try replaced.save(in: directory) }
    let body: JSONValue = ["restoredHost": .string("\(membership.host.address)")]
    let conflicts = try await replaced.addresses.concurrentMap { [directory, loop] address in
      let client = BootstrapClient(directory: directory, loop: loop)
      // A failure is normal, because the replaced hosts are usually powered off.
      guard let response = try? await client.sendRestoreNotice(address, body, plan) else {
        return try await client.hasDifferentCAs(at: address, plan)
      }
      return response["isOtherCluster"]?.bool != false
    }
    for case (let address, true) in zip(replaced.addresses, conflicts) {
      try directory.updateRestoreConflict {
        $0.recordOtherCluster(at: address, now: Machine.wallTime())
      }
    }
    return replaced.addresses.isEmpty ? nil : .seconds(1)
  }

  /// Returns true if this host keeps running although it is not part of the restored cluster.
  func handleNotice(_ body: JSONValue, logger: Logger) async throws -> Bool {
    let plan = try ClusterPlan.readExisting(in: directory)
    guard plan.roles.isServer, try RestoreConflict(in: directory).replacedBy == nil,
      let address = (body["restoredHost"] ?? body["address"])?.string.flatMap({ IPv4Address($0) })
    else { return false }
    // A rejoining host has no data until its member has been added to the store, so the member is
    // checked only if there is data.
    let hasData = plan.hasMemberData(in: directory)
    let response = try await BootstrapClient(directory: directory, loop: loop).callAnyServer(
      .registration, ["checksMember": .bool(hasData)], plan.withOnlyServer(at: address))
    let isReplaced = response["isReplaced"]?.bool == true || response["isRemoved"]?.bool == true
    guard isReplaced || response["hasMember"]?.bool == false else { return false }
    let restore = RestoreConflict.restoreTime(
      age: response["restoreAgeSeconds"]?.int64, now: Machine.wallTime())
    let hasServed = try await ClusterAvailabilityCheck(directory: directory, loop: loop)
      .wasClusterAvailable(
        since: restore, on: address)
    // With a single CA, a node could use its serving certificate to impersonate a control plane
    // host.
    if hasServed || plan.hasSingleCA {
      try directory.updateRestoreConflict {
        $0.recordOtherCluster(at: address, now: Machine.wallTime())
      }
      return true
    }
    let advice = isReplaced ? "see 'keelson status'" : "run 'keelson up --server \(address)'"
    try HostShutdown(directory: directory, logger: logger)
      .start(because: "the cluster was restored on \(address); \(advice)")
    if isReplaced { try directory.updateRestoreConflict { $0.replacedBy = address } }
    return false
  }
}

extension PreRestoreServers {
  init(in directory: ClusterDirectory) throws {
    self.init(try Files.readJSON(Self.path(in: directory)))
  }

  func save(in directory: ClusterDirectory) throws {
    try Files.update(Self.path(in: directory), to: Bytes(json.text(.indented) + "\n"))
  }

  static func path(in directory: ClusterDirectory) -> String {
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
