import Base
import ClusterCore
import EtcdAPI

/// A task that the operator repeats until it succeeds. The integer payloads are host indices.
enum OperatorTask {
  case initialize(Int)
  case join(Int, through: Int, roles: HostRoles, replaces: Bool)
  case up(Int)
  case down(Int)
  case reset(Int)
  case remove(String, on: Int)
  case retire(String, on: Int)
  case rotate(Int)
  case replaceAuthorities(Int, copyingTo: [Int])
  case upgrade(Int)
  case rollBack(Int)
  case backUp(Int)
  case restore(Int)
  case openFirewall(Int)
  case ignoreRestore(Int)
  case reconnect(Int, to: IPv4Address)
  /// Powers on a host that was thought to be lost.
  case powerOn(Int)

  var host: Int {
    switch self {
    case .initialize(let host), .join(let host, _, _, _), .up(let host), .down(let host),
      .reset(let host), .remove(_, let host), .retire(_, let host), .rotate(let host),
      .upgrade(let host),
      .rollBack(let host), .backUp(let host), .restore(let host), .reconnect(let host, _),
      .openFirewall(let host), .ignoreRestore(let host), .powerOn(let host),
      .replaceAuthorities(let host, _):
      host
    }
  }

  var isRestore: Bool { if case .restore = self { true } else { false } }

}

extension LifecycleRun {
  /// Returns the steps of the command that the operator types. Other actions happen at once.
  mutating func command(for task: OperatorTask) throws -> HostStep {
    let host = task.host
    guard let plan = cluster.hosts[host].files.plan else {
      switch task {
      case .initialize: return HostSetup.initialize(try firstPlan(on: host))
      case .join(_, let server, let roles, let replaces):
        let name = cluster.hosts[host].name
        let create = JoinTokens.create(
          in: try cluster.hosts[server].files.requirePlan(), roles: roles,
          replacing: replaces ? name : nil)
        let words = try cluster.run(create, on: server).contents?.text.split(byte: " ") ?? []
        guard let token = words.compactMap({ JoinToken(String($0)) }).first else {
          throw CommandError("no token in \(words)")
        }
        return HostJoin(
          through: "\(cluster.hosts[server].address)", token: token, name: name, roles: roles
        ).steps
      case .restore: return try restoreCommand(on: host)
      default: return []
      }
    }
    switch task {
    case .initialize, .join, .up: return HostStart().steps
    case .down: return HostStop(plan).steps
    case .reset: return HostRemoval(plan).reset(stoppingPods: [], acceptsDataLoss: false)
    case .remove(let name, _): return HostRemoval(plan).remove(name)
    case .retire(let name, _): return RetirementRequest(name, on: plan).steps
    case .rotate: return HostCertificates(plan).rotate([.common])
    case .replaceAuthorities(_, let others):
      _ = try cluster.run(HostCertificates(plan).replaceInvalidCAs, on: host)
      cluster.hasPassedRotationDeadline = false
      guard let authorities = cluster.hosts[host].disk.authorities else { return [] }
      for other in others { _ = try cluster.run(.keys(.saveCAs(authorities)), on: other) }
      for other in others + [host] where cluster.hosts[other].runsAgent {
        cluster.stopProcess(HostMembership.hostAgentName, on: other)
      }
      return []
    case .upgrade: return HostUpgrade(plan).apply
    case .rollBack: return HostUpgrade(plan).rollBack
    case .backUp:
      guard let store = cluster.connectedStore(of: host) else {
        throw StoreError.timedOut(cause: nil)
      }
      let manifest = BackupManifest(
        version: "", created: cluster.clock.wall, cluster: plan.token, host: plan.hostName,
        directory: "", revision: 0)
      cluster.backup = SimulatedBackup(
        manifest: manifest, disk: cluster.hosts[host].disk, store: cluster.stores[store])
      cluster.hosts[host].disk.inventory.append(.init(.backup, "backup-\(cluster.nextID())"))
      return []
    // The operator does not repeat a restore that has finished.
    case .restore:
      let isDone =
        !cluster.hosts[host].files.isRestoring
        && cluster.hosts[host].disk.member?.store ?? -1 >= firstRestoredStore
      return isDone ? [] : try restoreCommand(on: host)
    case .reconnect(_, let address):
      return HostReconnection.reconnect(to: "\(address)", then: HostStart())
    case .openFirewall:
      cluster.hosts[host].isFirewalled = false
      return []
    case .ignoreRestore: return [HostReconnection.ignoreRestore, HostStart().steps]
    case .powerOn: return Self.boot
    }
  }

  /// The command that the service runs at boot.
  static var boot: HostStep {
    var start = HostStart()
    (start.origin, start.waits) = (.service, false)
    return HostStep.withPlan { [start] _, _ in start.steps }
  }

  private mutating func firstPlan(on host: Int) throws -> ClusterPlan {
    var plan = settings.assigned(to: newRecord(for: host))
    plan.membership?.apiAddress = hasAPIAddress ? SimulatedCluster.apiAddress : nil
    return plan
  }

  private mutating func newRecord(for host: Int) -> HostRecord {
    var record = HostRecord(
      name: cluster.hosts[host].name, address: cluster.hosts[host].address, roles: .all)
    record.uid = String(SimulatedCluster.digits(of: cluster.nextID()).prefix(HostRecord.uidLength))
    return record
  }

  private mutating func restoreCommand(on host: Int) throws -> HostStep {
    guard let backup = cluster.backup, let source = backup.disk.decoded.plan else { return [] }
    let files = cluster.hosts[host].files
    var observed = RestoreObservedState(
      manifest: backup.manifest, now: cluster.clock(on: host).wall)
    (observed.isMultiHost, observed.isConfirmed, observed.bug) = (true, true, cluster.bug)
    (observed.existingCluster, observed.journal) = (files.plan?.token, files.journal)
    var history = backup.disk.decoded.history
    history.addUnknownHosts(
      (source.membership?.servers.hosts ?? []) + [source.membership?.host].compactMap(\.self))
    let restored: RestoredHosts
    if let membership = files.plan?.membership {
      let older = exchange(&history, with: files.history)
      history.addUnknownHosts(membership.servers.hosts + [membership.host], backup: older)
      restored = try RestoredHosts(
        existing: membership.host, history: history, removesServers: observed.isNewHost)
    } else {
      restored = try RestoredHosts(
        new: newRecord(for: host), history: history, podRange: source.nodeSettings.clusterRange)
    }
    let old = history.includingUnregisteredHosts(HostList()).hosts.filter {
      $0.uid != restored.localHost.uid
    }
    observed.respondingHosts = old.filter { record in
      (record.roles.contains(.store) || observed.isNewHost && record.roles.isServer)
        && cluster.host(at: "\(record.address)").map {
          cluster.canReach(host, $0) && !cluster.hosts[$0].processes.isEmpty
        } == true
    }.map(\.name)
    let restore = HostRestore(
      to: (files.plan ?? source).assigned(to: restored.localHost), hosts: restored, oldHosts: old)
    return [
      HostRestore.prepare,
      restore.steps(try RestorePlan.steps(for: observed), from: backup.manifest),
    ]
  }
}
