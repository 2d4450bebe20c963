public import Base

/// Reconciles the hosts of an inventory one at a time: it observes a host, applies one change, and
/// observes it again.
public struct FleetReconciler: Sendable {
  public let hosts: [RemoteHost]
  private let clusterFlags: [String]
  private let program: Bytes
  private let unit: Bytes
  private let files: [String: Bytes]
  private let plan: FleetPlan

  public struct Progress: Sendable {
    public fileprivate(set) var failed: [String] = []
    /// The state of each host before the first change, by name.
    fileprivate var observed: [String: FleetPlan.HostState] = [:]
    fileprivate var cluster: String?
    /// The host that creates the join tokens.
    fileprivate var bootstrapHost: RemoteHost?
    fileprivate var changeCount = 0
  }

  /// `digest` must return what `sha256sum` prints.
  public init(
    _ inventory: FleetInventory, ssh: [String], program: Bytes, unit: Bytes,
    files: [String: Bytes], digest: (Bytes) -> String
  ) {
    hosts = inventory.entries.map { RemoteHost($0.host, destination: $0.destination, ssh: ssh) }
    clusterFlags = inventory.clusterFlags
    (self.program, self.unit, self.files) = (program, unit, files)
    plan = FleetPlan(program: digest(program), files: files.mapValues(digest), unit: digest(unit))
  }

  public func steps(isDryRun: Bool) -> HostStep {
    HostStep.forEach(hosts) { host in
      host.withState(files: files.keys.sorted()) { observed in
        .update { $0.workloads.fleet.observed[host.name] = observed }
      }.recovering { recordFailure($0, on: host) }
    }.then {
      try changeHosts(&$0.workloads.fleet, isDryRun: isDryRun)
    }.then { state in
      // A cluster that this command has created has the inventory's settings.
      let server = hosts.first { host in
        host.host.roles.contains(.controlPlane)
          && state.workloads.fleet.observed[host.name]?.report != nil
          && !state.workloads.fleet.failed.contains(host.name)
      }
      guard let server, !clusterFlags.isEmpty else { return [] }
      return requireSameSettings(on: server).recovering { recordFailure($0, on: server) }
    }.then {
      let (count, failed) = ($0.workloads.fleet.changeCount, $0.workloads.fleet.failed)
      let changes = "\(count) change\(count == 1 ? "" : "s")" + (isDryRun ? " planned" : "")
      let failures = failed.isEmpty ? "" : "; failed: " + failed.joined(separator: ", ")
      return .output(changes + failures + "\n")
    }
  }

  private func changeHosts(_ fleet: inout Progress, isDryRun: Bool) throws -> HostStep {
    let all = hosts.compactMap { host in fleet.observed[host.name].map { (host: host, state: $0) } }
    let clusters = all.compactMap(\.state.report?.cluster)
    // Use the cluster that most hosts report, in case one was initialized separately by mistake.
    fleet.cluster = clusters.max { first, second in
      clusters.count { $0 == first } < clusters.count { $0 == second }
    }
    guard fleet.cluster != nil || fleet.failed.isEmpty else {
      throw CommandError(
        "refusing to create a cluster: some hosts could not be inspected and may already "
          + "belong to a cluster",
        advice:
          "fix the errors on \(fleet.failed.joined(separator: ", ")), then run the command again")
    }
    // Hosts that are already in the cluster come first, because the others need them to join.
    let ordered = all.filter(\.state.hasCluster) + all.filter { !$0.state.hasCluster }
    guard !isDryRun else { return .forEach(ordered) { showChanges(of: $0.host, $0.state) } }
    let stoppedMembers = all.filter { _, state in
      guard let report = state.report, report.cluster == fleet.cluster else { return false }
      return report.stopped.contains(ClusterPlan.Member(of: report.host).name)
    }
    return [
      // Start stopped members together, because none becomes ready without a quorum. After a
      // failure, `reconcile` retries the host and reports the error.
      .forEach(stoppedMembers.dropFirst().map(\.host)) { host in
        let report = report("store member is also not running: run keelson up", on: host)
        return HostStep.sequence([host.run("keelson up --no-wait"), report]).ignoringErrors
      },
      .forEach(ordered.map(\.host)) { host in
        reconcile(host).recovering {
          recordFailure($0, on: host).check { _ in
            guard host.host.roles.isServer else { return }
            throw CommandError(
              "failed to apply the changes to \(host.name); skipping the remaining hosts "
                + "to protect the store and the control plane")
          }
        }
      },
    ]
  }

  /// Fails if the `cluster` section differs from the cluster's settings, because only `keelson
  /// init` applies it. A binary that cannot compare them prints no result.
  private func requireSameSettings(on server: RemoteHost) -> HostStep {
    let settings = clusterFlags.map { String($0.dropFirst(2)).shellWord }.joined(separator: " ")
    return server.run("keelson fleet __compare \(settings) || true").check {
      guard let names = $0.markedOutput("differs") else { return }
      throw CommandError(
        "the cluster section differs from the running cluster in \(names), and it applies only to "
          + "a new cluster; correct the inventory file, or use 'keelson settings set'")
    }
  }

  private func recordFailure(_ error: any Error, on host: RemoteHost) -> HostStep {
    .effect(.message(.notice("Error: \(host.name): \(error.messageWithoutAdvice)")))
      .check { $0.workloads.fleet.failed.append(host.name) }
  }

  private func report(_ change: String, on host: RemoteHost) -> HostStep {
    .report(host.name, change).check { $0.workloads.fleet.changeCount += 1 }
  }

  private func showChanges(of host: RemoteHost, _ observed: FleetPlan.HostState) -> HostStep {
    HostStep.decide { state in
      let changes = try plan.changes(
        for: host.host, observed: observed, in: state.workloads.fleet.cluster)
      if changes.contains(.initialize) { state.workloads.fleet.cluster = "" }
      return .forEach(changes) { report($0.description, on: host) }
    }.recovering { recordFailure($0, on: host) }
  }

  /// `done` lists the changes that were already applied to the host.
  private func reconcile(_ host: RemoteHost, done: [FleetPlan.Change] = []) -> HostStep {
    host.withState(files: files.keys.sorted()) { observed in
      .decide { try applyNextChange(on: host, observed, after: done, &$0.workloads.fleet) }
    }
  }

  private func applyNextChange(
    on host: RemoteHost, _ observed: FleetPlan.HostState, after done: [FleetPlan.Change],
    _ fleet: inout Progress
  ) throws -> HostStep {
    fleet.cluster = fleet.cluster ?? observed.report?.cluster
    let changes = try plan.changes(for: host.host, observed: observed, in: fleet.cluster)
    guard let change = changes.first else {
      if host.host.roles.contains(.controlPlane) {
        fleet.bootstrapHost = fleet.bootstrapHost ?? host
      }
      return []
    }
    guard !done.contains(change) else {
      throw CommandError(
        "the host still does not match the inventory file; "
          + "this step ran but did not fix the problem: \"\(change)\"")
    }
    return [
      try apply(change, on: host, joiningThrough: fleet.bootstrapHost),
      .when(
        observed.service == nil && [.initialize, .join].contains(change),
        .warn("\(host.name) does not use systemd, so Keelson does not start at boot")),
      report(change.description, on: host), reconcile(host, done: done + [change]),
    ]
  }

  private func apply(
    _ change: FleetPlan.Change, on host: RemoteHost, joiningThrough server: RemoteHost?
  ) throws -> HostStep {
    switch change {
    case .installProgram: return host.install(program)
    case .copy(let file, _):
      return host.write(files[file] ?? Bytes(), to: "\(RemoteHost.directory)/\(file)", mode: "600")
    case .initialize:
      let flags = clusterFlags.map(\.shellWord).joined(separator: " ")
      return host.run("keelson init \(host.identityFlags) \(flags)")
    case .join:
      guard let server else {
        throw CommandError(
          "cannot join this host to the cluster: no healthy control plane host is available")
      }
      // Create a token that can replace the host, which may have lost its disk.
      let command =
        "keelson token create --ttl 2m --roles \(host.host.roles) --replace \(host.name)"
      return host.join(server.host.address, createToken: server.run(command))
    case .start: return host.run("keelson up")
    case .enableService: return host.enableService(unit: unit)
    case .upgrade: return host.run("keelson upgrade apply")
    }
  }
}
