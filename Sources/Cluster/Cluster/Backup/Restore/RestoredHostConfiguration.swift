import Base
import ClusterCore
import CommandKit
import Cryptography
import Daemons
import JSON
import Linux

/// The plan and the host list that this host has after a restore.
struct RestoredHostConfiguration {
  /// The plan of the host that wrote the backup.
  let source: ClusterPlan
  private(set) var plan: ClusterPlan
  /// Nil for a single-host cluster.
  private(set) var hosts: RestoredHosts?
  private(set) var oldHosts: [Host] = []
  private(set) var warnings: [String] = []

  static let hostFlags = ["name", "address", "roles", "api-address", "overlay"]

  /// `existing` is the plan in the cluster directory, which must belong to the same cluster.
  init(
    _ archive: BackupArchive, existing: ClusterPlan?, isNewHost: Bool, values: FlagValues,
    directory: ClusterDirectory
  ) throws {
    source = try Self.readPlan(in: archive)
    plan = existing ?? source
    guard (plan.membership == nil) == (source.membership == nil) else {
      throw RestoreRejection.otherKind(isMultiHost: plan.membership != nil)
    }
    guard let membership = plan.membership else {
      if let flag = Self.hostFlags.first(where: values.isGiven) {
        throw InvalidFlagError("--\(flag) applies only to the backup of a multi-host cluster")
      }
      return
    }
    var history = Self.readHostHistory(in: archive, of: source)
    if existing != nil {
      let older = history
      history = try HostMembershipHistory(in: directory)
      history.addUnknownHosts(membership.servers.hosts + [membership.host], backup: older)
    }
    let host = try Self.restoredHost(
      values, after: membership.host, isExistingHost: existing != nil,
      defaultName: Self.nodeWithVolumes(in: directory, among: history))
    let hosts =
      existing == nil
      ? try RestoredHosts(new: host, history: history, podRange: plan.nodeSettings.clusterRange)
      : try RestoredHosts(existing: host, history: history, removesServers: isNewHost)
    self.hosts = hosts
    oldHosts = history.knownHosts.filter { $0.uid != host.uid }
    var newMembership = try HostPreflight.detectHostMembership(of: hosts.localHost, in: plan)
    newMembership.updateAPISettings(api: membership.api)
    try chooseAPIAddress(&newMembership, values, isNewHost: isNewHost)
    plan.setMembership(newMembership)
    if values.isGiven("overlay") {
      guard isNewHost else {
        throw InvalidFlagError("--overlay applies only to a restore on a new host")
      }
      plan.network.overlay = try ProxyFlags(values: values).overlayMode()
      try plan.checkRoutingFamilies()
    }
    if existing == nil, host.name != membership.host.name {
      plan.nodeSettings.inheritAgentFlags(overriddenBy: [])
    }
  }

  static func readPlan(in archive: BackupArchive) throws -> ClusterPlan {
    let plan = try CommandError.withContext(
      "cannot read cluster.json in the backup \(archive.name)",
      advice: "use Keelson \(archive.manifest.version), which wrote the backup"
    ) { try ClusterPlan(decoding: archive.clusterFiles["cluster.json"] ?? Bytes()) }
    if let missing = plan.filesRequiredInBackup.first(where: { archive.clusterFiles[$0] == nil }) {
      throw CommandError("the backup \(archive.name) does not contain \(missing)")
    }
    // These names become paths in the cluster directory.
    let names = plan.members.map(\.name) + plan.nodes + (plan.inactive?.nodes ?? [])
    let isSafe = (names + plan.apiServers.map(\.name) + plan.components.map(\.name)).allSatisfy {
      !$0.contains(byte: "/") && BackupFormat.isValid(path: BackupFormat.volumesPrefix + $0)
    }
    guard isSafe, plan.token == archive.manifest.cluster else {
      throw CommandError("cluster.json in the backup \(archive.name) is invalid")
    }
    return plan
  }

  private static func readHostHistory(in archive: BackupArchive, of source: ClusterPlan)
    -> HostMembershipHistory
  {
    var history = HostMembershipHistory(archive.clusterFiles["pki/host-history.json"]?.json)
    let servers =
      HostList(archive.clusterFiles["servers.json"]?.json) ?? source.membership?.servers
      ?? HostList()
    history.addUnknownHosts(servers.hosts + [source.membership?.host].compactMap(\.self))
    return history
  }

  /// Returns the name of the cluster's host whose volumes a reset has kept in the directory. Under
  /// another name, the restored host would not use them.
  private static func nodeWithVolumes(
    in directory: ClusterDirectory, among history: HostMembershipHistory
  ) -> String? {
    history.knownHosts.map(\.name).first { name in
      let volumes = (try? Files.list(directory.nodePath(name) + "/volumes")) ?? []
      return volumes.contains { $0.hasPrefix(bytes: "pvc-") }
    }
  }

  /// Returns the host after the restore. `previous` is this host if `isExistingHost` is set, and
  /// otherwise the host that wrote the backup.
  private static func restoredHost(
    _ values: FlagValues, after previous: Host, isExistingHost: Bool, defaultName: String?
  ) throws -> Host {
    let required: HostRoles = [.store, .controlPlane]
    let roles = values.isGiven("roles") ? try values.roles() : previous.roles.union(required)
    guard roles.isSuperset(of: required) else {
      throw InvalidFlagError(
        "--roles: must include both \"store\" and \"control-plane\" for a restore")
    }
    guard isExistingHost else {
      var flags = FlagSet(command: "")
      flags.declareHostFlags(roles: "\(roles)")
      let hostFlags = ["name", "address"].filter(values.isGiven).map {
        "--\($0)=\(values.text($0))"
      }
      return try HostPreflight.makeHost(
        try flags.parse(hostFlags), towards: nil, defaultName: defaultName)
    }
    guard !values.isGiven("name") || values.text("name") == previous.name else {
      throw InvalidFlagError("--name: this host is already in the cluster as \(previous.name)")
    }
    let address = try values.address("address") ?? previous.address
    if address == previous.address, roles == previous.roles { return previous }
    var host = Host(name: previous.name, address: address, roles: roles)
    (host.uid, host.podRangeIndex) = (previous.uid, previous.podRangeIndex)
    if let validationError = host.validationError {
      throw InvalidFlagError("--address: \(validationError)")
    }
    return host
  }

  private mutating func chooseAPIAddress(
    _ membership: inout HostMembership, _ values: FlagValues, isNewHost: Bool
  ) throws {
    if values.isGiven("api-address") {
      guard isNewHost else {
        throw InvalidFlagError("--api-address applies only to a restore on a new host")
      }
      membership.apiAddress =
        values.text("api-address") == "none" ? nil : try values.address("api-address")
    } else if let address = membership.apiAddress, isNewHost,
      !membership.hostNetwork.contains(address) || address == membership.host.address
    {
      membership.apiAddress = nil
      warnings.append(
        "the restored cluster has no API virtual IP, because \(address) is not an unused address "
          + "in this host's subnet \(membership.hostNetwork); to set one, use --api-address")
    }
  }
}
