import AddOnBundles
import Base
import ClusterCore
import CommandKit
import EventLoop
import JSON
import Linux
import StoreClient

/// The host agent's job that runs a temporary monitor while the host of the add-on `monitoring` is
/// down, so that alerts are still evaluated and sent. It changes no object of the add-on.
struct MonitoringFailoverJob {
  let directory: ClusterDirectory
  let loop: EventLoop
  let logger: Logger

  private static let interval = Duration.seconds(10)

  /// Returns the delay before the next check, or nil on a host that can never be the standby.
  func reconcile(_ decision: inout AddOnFailoverDecider) async throws -> Duration? {
    let plan = try ClusterPlan.readExisting(in: directory)
    guard plan.roles.contains(.controlPlane),
      let addOn = AddOn.all.first(where: { $0.name == "monitoring" })
    else { return nil }
    let host = AddOnHostFiles(addOn: addOn, plan: plan, directory: directory)
    let isStandby = Files.exists(host.standbyMarker)
    guard try isStandby || host.readInstallation() == nil else { return Self.interval }
    let access = StoreClientFactory(plan: plan, directory: directory, loop: loop)
    let (record, live) = try await access.withStore { store -> (AddOnRecord?, Set<String>) in
      let record = try await store.addOnRecords().first { $0.name == addOn.name }
      return (record, record == nil ? [] : try await LeaderElections.read(store.client).hosts)
    }
    let owner = record?.state == .enabled || record?.state == .enabling ? record?.host : nil
    switch decision.nextStep(
      localHost: plan.hostName, owner: owner, liveHosts: live, isRunning: isStandby, at: loop.now)
    {
    case nil: break
    case .start:
      if let record { try await startMonitor(host, record) }
    case .stop: try stopMonitor(host)
    case .keep: try Files.removeTree(host.standbyMarker)
    }
    return Self.interval
  }

  /// Installs and starts the standby monitor. Safe to repeat after an interruption.
  private func startMonitor(_ host: AddOnHostFiles, _ record: AddOnRecord) async throws {
    guard try ClusterProcesses(directory: directory).process(host.processName) == nil else {
      return
    }
    let lock = try directory.acquireUpLock()
    logger.warn(
      "starting a standby monitor, because the monitor's host is down", ["host": record.host])
    try Files.makeDirectories(host.path)
    try Files.update(host.standbyMarker, to: Bytes())
    var installation = try host.readInstallation() ?? host.newInstallation()
    installation.choices = record.choices
    try host.install(installation, bundle: host.addOn.bundle(host.makeContext(installation)))
    _ = try await HostCertificateSync(plan: host.plan, directory: directory, loop: loop).run()
    try AddOnProcesses(plan: host.plan, directory: directory).updateProcessTable()
    try lock.unlock()
  }

  /// The monitor's data is kept, because it may belong to an earlier installation on this host.
  private func stopMonitor(_ host: AddOnHostFiles) throws {
    let lock = try directory.acquireUpLock()
    logger.info("stopping the standby monitor")
    try host.deregister()
    try AddOnProcesses(plan: host.plan, directory: directory).stopProcess(host.processName)
    try host.removeFiles(purges: false)
    try lock.unlock()
  }

}
