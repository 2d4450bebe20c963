import Base
import ClusterCore

/// The concurrent jobs of a host agent.
enum ModelAgentJob: CaseIterable {
  case watch, renew, report, rotate, checkRemoval, notify, checkServing
}

extension ModelCluster {
  mutating func perform(_ job: ModelAgentJob, on host: Int) throws -> [ModelAtomicAction] {
    switch job {
    case .watch: return try runWatchJob(on: host)
    case .renew: return try renewCertificates(on: host)
    case .report: try runReportJob(on: host)
    case .rotate:
      guard hosts[host].roles.contains(.controlPlane), let agent = hosts[host].processes?.agent,
        let rotationState = hosts[host].files.caBundle?.rotationState
      else { return [] }
      var plan = CARotationPlan(now: time(on: host), validity: certificateSettings)
      plan.hosts = agent.rotationHosts
      if plan.nextStepTime(from: rotationState) <= plan.now {
        return try rotateCA(on: host, isRequested: false)
      }
    case .checkRemoval: if isRemoved(host) { return Self.shutdownEffects(host, isRemoved: true) }
    case .notify: notifyPreRestoreServers(from: host)
    case .checkServing: checkServingAfterRestore(on: host, restore: nil)
    }
    return []
  }

  private mutating func runWatchJob(on host: Int) throws -> [ModelAtomicAction] {
    let (store, own) = (try storeIndex(for: host), try localHostRecord(of: host))
    let snapshot = stores[store]
    var agent = hosts[host].processes?.agent ?? ModelHost.Agent()
    if agent.watchedStore != store {
      agent = ModelHost.Agent(watchedStore: store)
      hosts[host].processes?.agent = agent
    }
    guard agent.revision != snapshot.revision else { return [] }
    var plan = HostAgentPlan(
      host: own, servers: hosts[host].files.servers, history: hosts[host].files.history,
      records: snapshot.records)
    plan.hasNewCAs = snapshot.caBundle != agent.savedCABundle
    plan.savedServers = agent.savedServers
    plan.hasNewerLocalCAs = hasNewerCABundle(host, than: store)
    return plan.steps.mapToEffects { try $0.perform($1, on: host, store, as: snapshot) }
      + [
        .withoutFollowUps("wait for a change") {
          $0.hosts[host].processes?.agent.revision = snapshot.revision
        }
      ]
  }

  private mutating func perform(
    _ step: HostAgentPlan.Step, on host: Int, _ store: Int, as snapshot: ModelClusterStore
  ) throws -> [ModelAtomicAction] {
    switch step {
    case .saveHistory(let history):
      if history != hosts[host].files.history { hosts[host].files.history = history }
    case .register(let step):
      do {
        return try perform(step, on: host, try self.storeIndex(for: host))
      } catch is HostList.Rejection {
        return Self.shutdownEffects(host, isRemoved: false)
      }
    case .saveCAs:
      if let caBundle = snapshot.caBundle { hosts[host].save(caBundle) }
      hosts[host].processes?.agent.savedCABundle = snapshot.caBundle
    case .uploadCAs:
      guard try self.storeIndex(for: host) == store, hasNewerCABundle(host, than: store) else {
        break
      }
      stores[store].caBundle = hosts[host].files.caBundle
    case .saveServers(let servers):
      hosts[host].files.servers = servers
      hosts[host].processes?.agent.savedServers = servers
    case .publishRecords:
      guard hosts[host].roles.contains(.controlPlane) else { return [] }
      let current = hostsReportingRotation(on: host, store)
      hosts[host].processes?.agent.rotationHosts = current
    case .repeatRemoval(let writes):
      if try self.storeIndex(for: host) == store, stores[store].revision == snapshot.revision {
        stores[store].commit(writes)
      }
    }
    return []
  }

  private func hasNewerCABundle(_ host: Int, than store: Int) -> Bool {
    hosts[host].files.caBundle?.generation ?? 0 > stores[store].caBundle?.generation ?? .max
  }

  private mutating func runReportJob(on host: Int) throws {
    let (store, own) = (try storeIndex(for: host), try localHostRecord(of: host))
    let files = hosts[host].files
    var report = HostAgentReport(version: "")
    report.caGeneration = 0
    if let caBundle = stores[store].caBundle, files.caBundle == caBundle,
      files.certificate?.signer == caBundle.signer
    {
      report.caGeneration = caBundle.generation
    }
    guard stores[store].records.reports[own.uid] != report,
      stores[store].records.list.contains(own),
      own.roles.isServer || !bootstrapServers(of: host).isEmpty
    else { return }
    stores[store].commit([.putReport(uid: own.uid, report)])
  }

  private static func shutdownEffects(_ host: Int, isRemoved: Bool) -> [ModelAtomicAction] {
    let stop = ModelAtomicAction.withoutFollowUps("stop the host") { cluster in
      cluster.hosts[host].processes = nil
      guard isRemoved, let uid = cluster.hosts[host].files.plan?.uid else { return }
      cluster.hosts[host].files.history.recordHosts(HostList(), removed: [uid])
    }
    return [stop]
  }
}
