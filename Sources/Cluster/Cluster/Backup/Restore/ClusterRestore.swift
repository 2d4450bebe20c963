import Base
import ClusterCore
import CommandKit
import EtcdAPI
import EventLoop
import JSON
import Linux
import StoreClient

/// Implements `keelson restore`: observes the host, and performs the steps of `RestorePlan`.
struct ClusterRestore {
  let archive: BackupArchive
  let values: FlagValues
  let directory: ClusterDirectory
  let loop: EventLoop
  let steps: StepPrinter
  /// Whether volumes are restored afterward, which requires a node on this host.
  var requiresNode = false
  /// Whether the history or an add-on's data could not be restored.
  private(set) var lacksHostData = false

  /// Returns after the cluster is ready.
  mutating func run() async throws -> RestoredHostConfiguration {
    do { return try await restore() } catch let rejection as RestoreRejection {
      throw CommandError(
        "cannot restore \(archive.name): \(rejection.message)", advice: rejection.advice)
    }
  }

  private mutating func restore() async throws -> RestoredHostConfiguration {
    let initialStart = try makeClusterStarter(isStoreOnly: false)
    try initialStart.runPreflightChecks()
    let lock = try initialStart.acquireLock()
    let existing = try existingPlan()
    var observed = RestoreObservedState(manifest: archive.manifest, now: Machine.wallTime())
    observed.existingCluster = existing?.token
    observed.journal = try directory.readRestoreJournal()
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
      archive: archive, target: target, directory: directory, loop: loop)
    observed.respondingHosts = try await preflight.respondingHosts(isNewHost: observed.isNewHost)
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
    for step in planned {
      try await perform(step, target: target, store: store, existing: existing, lock: lock)
    }
    return target
  }

  private mutating func perform(
    _ step: RestoreStep, target: RestoredHostConfiguration, store: StoreDataRestore,
    existing: ClusterPlan?,
    lock: borrowing FileDescriptor
  ) async throws {
    let start = try makeClusterStarter(isStoreOnly: target.plan.isStoreOnly)
    switch step {
    case .confirm: try askForConfirmation()
    case .prepareStore:
      try store.stageMemberData(currentRevision: await currentRevision(of: existing))
    case .stopCluster:
      try existing.map { ClusterStopper(plan: $0, directory: directory, steps: steps) }?.run()
    case .writeJournal(let journal):
      try Files.update(directory.restoreJournalFile, to: Bytes(journal.json.text() + "\n"))
    case .installFiles:
      try BackupFileRestorer(archive: archive, target: target, directory: directory, steps: steps)
        .install()
      lacksHostData = try !HostDataRestore(
        archive: archive, plan: target.plan, directory: directory, steps: steps
      ).install()
    case .replaceStore: try store.replaceMemberData()
    case .updateHosts:
      try await target.hosts.map { HostListRestore(plan: target.plan, hosts: $0, starter: start) }?
        .run()
    case .startCluster:
      let plan = try await start.run(holding: try lock.duplicate())
      guard !plan.isStoreOnly else { return }
      try await ScheduledBackup(plan: plan, directory: directory, loop: loop)
        .continueAfterRestore(isNewHost: directory.readRestoreJournal()?.isNewHost != false)
      await ClusterBackup(plan: plan, directory: directory, loop: loop).recordManualBackup(archive)
    case .removeJournal:
      try Files.remove(directory.restoreJournalFile)
      try Files.syncDirectory(directory.run)
    }
  }

  private func makeClusterStarter(isStoreOnly: Bool) throws -> ClusterStarter {
    var flags = FlagSet(command: "")
    ClusterOptions.declareMembers(in: &flags)
    ClusterOptions.declareQuota(in: &flags)
    let options: ClusterOptions = isStoreOnly ? try .forStoreUp(flags.parse([])) : try .empty()
    return ClusterStarter(
      directory: directory, loop: loop, options: options, steps: steps, isRestoring: true)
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

  /// Returns the revision of this host's running member, if there is one.
  private func currentRevision(of existing: ClusterPlan?) async -> Int64? {
    guard let existing, !existing.members.isEmpty,
      let client = try? StoreClientFactory(plan: existing, directory: directory, loop: loop)
        .client(existing.members.map(\.clientURL), timeout: .seconds(1))
    else { return nil }
    let revision = try? await client.status().header?.revision
    await client.close()
    return revision
  }

  private func askForConfirmation() throws {
    let effect =
      "stops the pods on this host, and undoes all changes to the cluster in "
      + "\(directory.path) since \(archive.manifest.created.rfc3339)"
    try CommandKit.requireConfirmation("the restore", which: effect)
  }
}
