import Base
import ClusterCore
import CommandKit
import EtcdAPI
import EventLoop
import JSON
import Linux
import StoreClient

/// One run of `keelson restore`. It observes the host, and performs the steps of `RestorePlan`.
struct ClusterRestore {
  let archive: BackupArchive
  let values: FlagValues
  let directory: ClusterDirectory
  let loop: EventLoop
  let steps: Steps
  /// Whether volumes are restored afterward, which requires a node on this host.
  var requiresNode = false

  /// Returns after the cluster is ready.
  func run() async throws -> RestoreTarget {
    do {
      return try await restore()
    } catch let refusal as RestoreRefusal {
      throw CommandError(
        "cannot restore \(archive.name): \(refusal.message)", advice: refusal.advice)
    }
  }

  private func restore() async throws -> RestoreTarget {
    let first = try start(isStoreOnly: false)
    try first.preflight()
    let lock = try first.takeLock()
    let present = try presentPlan()
    var observed = RestoreObservation(manifest: archive.manifest, now: Machine.wallTime())
    (observed.presentCluster, observed.journal) = (present?.token, try directory.restoreJournal())
    guard present == nil || present?.token == archive.manifest.cluster else {
      throw RestoreRefusal.otherCluster
    }
    let target = try RestoreTarget(
      archive, present: present, isNewHost: observed.isNewHost, values: values,
      directory: directory)
    if requiresNode, target.plan.nodes.isEmpty { throw VolumeRestore.noNode }
    let store = RestoredStore(
      archive: archive, plan: target.plan, directory: directory, steps: steps)
    observed.isMultiHost = target.hosts != nil
    let preflight = RestorePreflight(
      archive: archive, target: target, directory: directory, loop: loop)
    observed.respondingHosts = try await preflight.respondingHosts(isNewHost: observed.isNewHost)
    observed.requiredBytes = store.requiredBytes
    observed.availableBytes = try Files.space(directory.path + "/store").availableBytes
    (observed.isConfirmed, observed.isForced) = (values.boolean("yes"), values.boolean("force"))
    observed.mayLoseEncryption =
      target.source.members.isEmpty && present?.members.isEmpty != false && !store.isEncrypted
      && !values.boolean("allow-unencrypted")
    let planned = try RestorePlan.steps(for: observed)
    try preflight.checkFlagFiles()
    if present == nil { try preflight.checkHost() }
    if observed.isNewHost, planned.contains(.installFiles) {
      try preflight.checkAddresses(isForced: observed.isForced)
    }
    for warning in target.warnings { complain("Warning: \(warning)") }
    for step in planned {
      try await perform(step, target: target, store: store, present: present, lock: lock)
    }
    return target
  }

  private func perform(
    _ step: RestoreStep, target: RestoreTarget, store: RestoredStore, present: ClusterPlan?,
    lock: borrowing FileDescriptor
  ) async throws {
    let start = try start(isStoreOnly: target.plan.isStoreOnly)
    switch step {
    case .confirm: try confirm()
    case .prepareStore: try store.prepare(currentRevision: await revision(of: present))
    case .stopCluster:
      try present.map { ClusterStop(plan: $0, folder: directory, steps: steps) }?.run()
    case .writeJournal(let journal):
      try Files.update(directory.restoreJournalFile, to: Bytes(journal.json.text() + "\n"))
    case .installFiles:
      try RestoredFiles(archive: archive, target: target, directory: directory, steps: steps)
        .install()
      try HostDataRestore(archive: archive, plan: target.plan, directory: directory, steps: steps)
        .install()
    case .replaceStore: try store.replace()
    case .updateHosts:
      try await target.hosts.map { HostListRestore(plan: target.plan, hosts: $0, start: start) }?
        .run()
    case .startCluster:
      let plan = try await start.run(holding: try lock.duplicate())
      guard !plan.isStoreOnly else { return }
      try await ScheduledBackup(plan: plan, directory: directory, loop: loop)
        .continueAfterRestore(isNewHost: directory.restoreJournal()?.isNewHost != false)
      await ClusterBackup(plan: plan, directory: directory, loop: loop).recordManual(archive)
    case .removeJournal:
      try Files.remove(directory.restoreJournalFile)
      try Files.syncFolder(directory.run)
    }
  }

  private func start(isStoreOnly: Bool) throws -> ClusterStart {
    var flags = FlagSet(command: "")
    ClusterOptions.declareMembers(in: &flags)
    ClusterOptions.declareQuota(in: &flags)
    let options: ClusterOptions = isStoreOnly ? try .ofStore(flags.parse([])) : try .none()
    var start = ClusterStart(folder: directory, loop: loop, options: options, steps: steps)
    start.isRestoring = true
    return start
  }

  private func presentPlan() throws -> ClusterPlan? {
    do {
      return try ClusterPlan.read(directory)
    } catch let failure as CommandError {
      throw CommandError(
        failure.message,
        advice: "reboot or stop the cluster's processes, delete that file, and restore again")
    }
  }

  /// Returns the revision of this host's running member, if there is one.
  private func revision(of present: ClusterPlan?) async -> Int64? {
    guard let present, !present.members.isEmpty,
      let client = try? StoreAccess(plan: present, folder: directory, loop: loop)
        .client(present.members.map(\.clientURL), timeout: .seconds(1))
    else { return nil }
    let revision = try? await client.status().header?.revision
    await client.close()
    return revision
  }

  private func confirm() throws {
    let effect =
      "stops the pods on this host, and undoes all changes to the cluster in "
      + "\(directory.path) since \(archive.manifest.created.rfc3339)"
    try CommandKit.confirm("the restore", which: effect)
  }
}
