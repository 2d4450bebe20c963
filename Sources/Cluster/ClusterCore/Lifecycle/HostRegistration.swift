import JSON

/// Registers this host in the store again if a restore from an older backup has removed it. A
/// `HostList.Rejection` means that the host is no longer part of the cluster, and must not run.
struct HostRegistration: Sendable {
  let plan: ClusterPlan

  init(_ plan: ClusterPlan) {
    self.plan = plan
  }

  /// Shows the description of a change.
  typealias Notice = @Sendable (String) -> HostStep

  /// Returns the registration of a host that the store does not list or that was removed, and
  /// otherwise nil.
  func stepIfMissing(_ host: HostState, done: Notice) throws -> HostStep? {
    let (record, list) = (try ownRecord, host.records.hostList)
    let history = host.files.history.adding(host.records)
    // The list is empty until the first host has finished `init`.
    guard !list.hosts.isEmpty, history.registration(of: record, in: list) != .registered else {
      return nil
    }
    let done = done("registered this host again because the store had no record of it")
    if record.roles.isServer {
      let verify = (host.records.authorities.map { HostStep.keys(.verifyCAs($0)) } ?? [])
        .recovering { _ in
          throw HostList.Rejection(
            "the store contains the data of another cluster; if you restored that cluster's "
              + "snapshot, also restore its cluster.json file and pki directory")
        }
      return [verify, .registerAgain(record), done]
    }
    // A renewal makes a control plane host register the worker node. That host may know of more
    // removals, so a conflict is reported only if the request fails.
    let check = HostStep.update { _ in try history.checkRegistration(of: record, in: list) }
    let renew = BootstrapClient(plan).renewCertificates().recovering { [check, .fail($0)] }
    return [.when(history.removed.contains(record.uid), check), renew, done]
  }

  /// Returns the host agent's next step. It skips a change that `keelson up` may be making.
  func stepWhileRunning(_ host: HostState, done: Notice) throws -> HostStep? {
    if let step = try stepIfMissing(host, done: done) { return step }
    let record = try ownRecord
    guard let stored = host.records.hostList[record.name] else { return nil }
    if let mismatch = record.mismatch(with: stored) {
      return mismatch == .recordOutdated ? update(to: record, done: done) : nil
    }
    // After a restore, a store host serves again only when `keelson up` has added its member.
    guard record.isServing, !stored.isServing, record.roles.isServer, !record.roles.contains(.store)
    else { return nil }
    return [.announce(record), done("announced this host's servers again")]
  }

  /// Returns the step for `keelson up`, whose lock excludes a concurrent change.
  func stepAtStart(_ host: HostState, done: Notice) throws -> HostStep {
    if let step = try stepIfMissing(host, done: done) { return step }
    let record = try ownRecord
    guard let stored = host.records.hostList[record.name],
      let mismatch = record.mismatch(with: stored)
    else { return [] }
    if mismatch == .rolesChanging { throw HostChangeError.rolesChanging(stored.roles) }
    return update(to: record, done: done)
  }

  /// This host according to its own files.
  private var ownRecord: Host {
    get throws {
      let membership = try plan.requireMembership()
      var record = membership.host
      record.isServing = membership.servers.contains(record)
      return record
    }
  }

  private func update(to record: Host, done: Notice) -> HostStep {
    [
      record.roles.isServer
        ? .changeHost(to: record, in: plan)
        : BootstrapClient(plan).requestChange(to: record, token: nil),
      done("updated this host's address and roles in the host list"),
    ]
  }

  /// Decides from whether this host is known to be removed. The store rejects the certificates of a
  /// removed host, so this asks the bootstrap servers.
  func checkRemoval(_ decide: @escaping @Sendable (Bool) throws -> HostStep) -> HostStep {
    .decide { host in
      if host.files.history.removed.contains(try plan.requireMembership().host.uid) {
        return try decide(true)
      }
      guard !plan.otherServers(with: .controlPlane).isEmpty else { return try decide(false) }
      return BootstrapClient(plan).callAnyServer(.registration, [:]).then {
        try decide($0.response["isRemoved"] == true)
      } orElse: { _ in
        try decide(false)
      }
    }
  }
}

extension HostStep {
  /// Stops a host that is no longer part of its cluster. Its pod addresses are reassigned to the
  /// next host that joins, and it no longer hears from the holder of the API virtual IP.
  static func shutDown(because reason: String) -> HostStep {
    .decide { host in
      guard !host.memory.isStoppingHost else { return [] }
      return [
        .log(.error, "stopping all cluster processes on this host", ["reason": reason]),
        HostStep.process(.startShutdown).check { $0.memory.isStoppingHost = true },
      ]
    }
  }
}
