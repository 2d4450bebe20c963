import JSON

/// Registers this host in the store again if a restore from an older backup has removed it. A
/// `HostList.Rejection` means that the host is no longer part of the cluster, and must not run.
struct HostRegistration: Sendable {
  let plan: ClusterPlan

  init(_ plan: ClusterPlan) {
    self.plan = plan
  }

  func makePlan(_ host: HostState) throws -> HostRegistrationPlan {
    let membership = try plan.requireMembership()
    return HostRegistrationPlan(
      host: membership.host, servers: membership.servers, list: host.records.hostList,
      history: host.files.history.adding(host.records))
  }

  /// Registers or updates this host. `done` gets a description of the change.
  func perform(_ step: HostRegistrationPlan.Step, done: @escaping @Sendable (String) -> HostStep)
    -> HostStep
  {
    let registered = "registered this host again because the store had no record of it"
    let updated = "updated this host's address and roles in the host list"
    return .decide { host in
      let localHost = try plan.requireMembership().host
      switch step {
      case .register(let record):
        let verify = (host.records.authorities.map { HostStep.keys(.verifyCAs($0)) } ?? [])
          .recovering { _ in
            throw HostList.Rejection(
              "the store contains the data of another cluster; if you restored that cluster's "
                + "snapshot, also restore its cluster.json file and pki directory")
          }
        return [verify, .registerAgain(record), done(registered)]
      case .requestRegistration(let conflict):
        return [
          BootstrapClient(plan).renewCertificates().recovering { throw conflict ?? $0 },
          done(registered),
        ]
      case .announce: return [.announce(localHost), done("announced this host's servers again")]
      case .update: return [.changeHost(to: localHost, in: plan), done(updated)]
      case .requestUpdate:
        return [BootstrapClient(plan).requestChange(to: localHost, token: nil), done(updated)]
      case .reject(let rejection): throw rejection
      }
    }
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
