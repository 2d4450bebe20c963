import Base
import ClusterCore
import CommandKit
import EtcdAPI
import EventLoop
import JSON
import Linux
import StoreClient

/// Implements `keelson restore`: observes the host, and performs the steps of `RestorePlan`.
final class ClusterRestore {
  let archive: BackupArchive
  let values: FlagValues
  let directory: ClusterDirectory
  let loop: EventLoop
  let steps: StepPrinter
  /// Whether volumes are restored afterward, which requires a node on this host.
  var requiresNode = false
  /// Whether the history or an add-on's data could not be restored.
  private(set) var lacksHostData = false

  private var target: RestoredHostConfiguration?
  private var store: StoreDataRestore?

  init(
    archive: BackupArchive, values: FlagValues, directory: ClusterDirectory, loop: EventLoop,
    steps: StepPrinter
  ) {
    self.archive = archive
    self.values = values
    self.directory = directory
    self.loop = loop
    self.steps = steps
  }

  /// Returns after the cluster is ready.
  func run() async throws -> RestoredHostConfiguration {
    do { return try await restore() } catch let rejection as RestoreRejection {
      throw CommandError(
        "cannot restore \(archive.name): \(rejection.message)", advice: rejection.advice)
    }
  }

  private func restore() async throws -> RestoredHostConfiguration {
    let shell = HostShell(directory, loop: loop, steps: steps)
    (shell.restore, shell.values) = (self, values)
    try await shell.run(HostRestore.prepare)
    let existing = try existingPlan()
    var observed = RestoreObservedState(manifest: archive.manifest, now: Machine.wallTime())
    observed.existingCluster = existing?.token
    observed.journal = try HostFiles(in: directory).journal
    guard existing == nil || existing?.token == archive.manifest.cluster else {
      throw RestoreRejection.otherCluster
    }
    let target = try RestoredHostConfiguration(
      archive, existing: existing, isNewHost: observed.isNewHost, values: values,
      directory: directory)
    if requiresNode, target.plan.nodes.isEmpty { throw VolumeRestore.noNode }
    let store = StoreDataRestore(
      archive: archive, plan: target.plan, directory: directory, steps: steps)
    observed.isMultiHost = target.hosts != nil
    let preflight = RestorePreflight(
      archive: archive, target: target, directory: directory)
    observed.respondingHosts = preflight.respondingHosts(isNewHost: observed.isNewHost)
    observed.requiredBytes = store.requiredBytes
    observed.availableBytes = try Files.fileSystemSpace(directory.path + "/store").availableBytes
    (observed.isConfirmed, observed.isForced) = (values.boolean("yes"), values.boolean("force"))
    observed.mayLoseEncryption =
      target.source.members.isEmpty && existing?.members.isEmpty != false && !store.isEncrypted
      && !values.boolean("allow-unencrypted")
    let planned = try RestorePlan.steps(for: observed)
    try preflight.checkFlagFiles()
    if existing == nil { try preflight.checkHost() }
    if observed.isNewHost, planned.contains(.installFiles) {
      try preflight.checkAddresses(isForced: observed.isForced)
    }
    for warning in target.warnings { printError("Warning: \(warning)") }
    (self.target, self.store) = (target, store)
    try await shell.run(
      HostRestore(to: target.plan, hosts: target.hosts, oldHosts: target.oldHosts).steps(
        planned, from: archive.manifest))
    return target
  }

  /// Performs the effects that read the archive.
  func perform(_ effect: DataEffect) async throws {
    guard let target, let store else { return }
    let plan = target.plan
    switch effect {
    case .stageRestoredStore(let revision): try store.stageMemberData(currentRevision: revision)
    case .installRestoredFiles:
      try BackupFileRestorer(archive: archive, target: target, directory: directory, steps: steps)
        .install()
    case .installRestoredHostData:
      lacksHostData = try !HostDataRestore(
        archive: archive, plan: plan, directory: directory, steps: steps
      ).install()
    case .installRestoredStore: try store.replaceMemberData()
    case .resumeBackups(let isNewHost):
      let current = try ClusterPlan.readExisting(in: directory)
      try await ScheduledBackup(plan: current, directory: directory, loop: loop)
        .continueAfterRestore(isNewHost: isNewHost)
      await ClusterBackup(plan: current, directory: directory, loop: loop).recordManualBackup(
        archive)
    default: break
    }
  }

  private func existingPlan() throws -> ClusterPlan? {
    do {
      return try ClusterPlan.read(directory)
    } catch let failure as CommandError {
      throw CommandError(
        failure.message,
        advice: "reboot or stop the cluster's processes, delete that file, and restore again")
    }
  }

}
