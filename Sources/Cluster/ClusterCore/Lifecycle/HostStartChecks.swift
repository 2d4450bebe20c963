/// The checks of a start that run before it changes anything.
struct HostStartChecks: Sendable {
  let start: HostStart

  /// At boot and after a restore, the store and the pods must start even with a faulty file.
  private var isUnattended: Bool { start.origin == .service || start.origin == .restore }

  var steps: HostStep {
    [
      HostStep.file(.validate(.scheduler)).recovering {
        guard !isUnattended else {
          return .warn("the scheduler cannot start: \($0.messageWithoutAdvice)")
        }
        throw CommandError($0.messageWithoutAdvice, advice: "fix the file, or delete it")
      },
      .decide { $0.files.plan.map(checkAPIServerFiles) ?? [] },
      HostStep.file(.validate(.registries)).recovering { error in
        guard !isUnattended else { return .warn("every image pull will fail: \(error)") }
        throw CommandError(
          "every image pull would fail: \(error)", advice: "fix the file, or delete it")
      },
      .decide { $0.files.plan.map(checkExternalAddress) ?? [] },
      .when(start.change.forcesNewCluster, .decide(checkNewCluster)),
    ]
  }

  private func checkNewCluster(_ host: inout HostState) throws -> HostStep {
    guard let plan = host.files.plan, plan.membership != nil, !plan.members.isEmpty else {
      throw CommandError(
        "--force-new-cluster requires a host with the store role in a multi-host cluster",
        advice: "if every member on a single host has lost its data, run 'keelson restore FILE'")
    }
    let members = plan.members.map(\.name)
    return HostStep.process(.read(members)).check {
      guard $0.running(members).isEmpty else {
        throw CommandError(
          "--force-new-cluster requires the store member to be stopped",
          advice: "run 'keelson down' first")
      }
    }
  }

  /// Checks the files that the saved API server flags name. An invalid one is an error if the start
  /// would start an API server, and otherwise a warning. A changed list was already checked.
  private func checkAPIServerFiles(of plan: ClusterPlan) -> HostStep {
    guard start.options.lists[.apiServerFlags].isEmpty, !start.options.isStoreOnly,
      !plan.apiServerFlags.isEmpty,
      (start.change.roles ?? plan.membership?.host.roles ?? .all).contains(.controlPlane)
    else { return [] }
    return HostStep.file(.validate(.apiServerFiles(flags: plan.apiServerFlags))).recovering {
      error in
      let observe = HostStep.process(.read(plan.apiServers.map(\.name))).then {
        .file(.read($0.directory.proxyEnvironmentFile))
      }
      return observe.then { host in
        if !isUnattended, try startsAPIServer(plan, host) { throw error }
        return .warn("\(error.messageWithoutAdvice); correct the file")
      }
    }
  }

  /// Whether this start would add, start or restart an API server.
  private func startsAPIServer(_ earlier: ClusterPlan, _ host: HostState) throws -> Bool {
    var plan = earlier
    try start.options.apply(to: &plan)
    let (names, change) = (plan.apiServers.map(\.name), start.change)
    if host.running(names).count < max(names.count, start.options.apiServers ?? 1) { return true }
    if start.restarts || change.address != nil || change.roles != nil || change.apiAddress != nil {
      return true
    }
    let (old, new) = (host.table(of: earlier), host.table(of: plan))
    return names.contains { old[$0] != new[$0] }
      || plan.usesOIDC && host.hasNewProxyVariables(replacesAll: false)
  }

  /// Fails if a new external address belongs to another host. While the store is unavailable, only
  /// the store and control plane hosts are known.
  private func checkExternalAddress(of plan: ClusterPlan) -> HostStep {
    guard let address = start.options.externalAddress ?? nil, let membership = plan.membership,
      membership.externalAddress != .some(address)
    else { return [] }
    @Sendable func check(_ list: HostList) -> HostStep {
      .requireUnused(
        externalAddress: address, by: list.hosts.filter { $0.name != membership.host.name })
    }
    return .withStore(
      of: plan, timeout: .seconds(1),
      HostStep.store(.readRecords).then {
        check($0.records.hostList)
      } orElse: { _ in
        check(membership.servers)
      })
  }
}
