import Base
import ClusterCore
import CommandKit
import EventLoop
import Linux

/// Implements `keelson restore`: observes the host, and performs the steps of `RestorePlan`.
struct ClusterRestore {
  let archive: BackupArchive
  let target: RestoredHostConfiguration
  let directory: ClusterDirectory
  let steps: StepPrinter

  private var store: StoreDataRestore {
    StoreDataRestore(archive: archive, plan: target.plan, directory: directory, steps: steps)
  }

  /// Returns after the cluster is ready. Set `requiresNode` if volumes are restored afterward.
  static func run(
    _ archive: BackupArchive, on shell: HostShell, values: FlagValues, requiresNode: Bool
  )
    async throws -> (target: RestoredHostConfiguration, lacksHostData: Bool)
  {
    let directory = shell.directory
    try await shell.run(HostRestore.prepare)
    do {
      let existing = try existingPlan(in: directory)
      var observed = RestoreObservedState(manifest: archive.manifest, now: Machine.wallTime())
      (observed.existingCluster, observed.journal) = (
        existing?.token, try HostFiles(in: directory).journal
      )
      try observed.requireSameCluster()
      let target = try RestoredHostConfiguration(
        archive, existing: existing, isNewHost: observed.isNewHost, values: values,
        directory: directory)
      if requiresNode, target.plan.nodes.isEmpty { throw VolumeRestore.noNode }
      let restore = Self(archive: archive, target: target, directory: directory, steps: shell.steps)
      let planned = try restore.plan(&observed, replacing: existing, values: values)
      (shell.restore, shell.values) = (restore, values)
      let host = HostRestore(to: target.plan, hosts: target.hosts, oldHosts: target.oldHosts)
      if observed.isNewHost, planned.contains(.installFiles) {
        try await shell.run(host.checkAddresses(isForced: observed.isForced))
      }
      let state = try await shell.run(host.steps(planned, from: archive.manifest))
      return (target, state.recovery.lacksHostData)
    } catch let rejection as RestoreRejection {
      throw CommandError(
        "cannot restore \(archive.name): \(rejection.message)", advice: rejection.advice)
    }
  }

  /// Completes the observations, and checks the host before anything is changed.
  private func plan(
    _ observed: inout RestoreObservedState, replacing existing: ClusterPlan?, values: FlagValues
  ) throws -> [RestoreStep] {
    observed.isMultiHost = target.hosts != nil
    observed.respondingHosts = respondingHosts(isNewHost: observed.isNewHost)
    observed.requiredBytes = store.requiredBytes
    observed.availableBytes = try Files.fileSystemSpace(directory.path + "/store").availableBytes
    (observed.isConfirmed, observed.isForced) = (values.boolean("yes"), values.boolean("force"))
    observed.mayLoseEncryption =
      target.source.members.isEmpty && existing?.members.isEmpty != false && !store.isEncrypted
      && !values.boolean("allow-unencrypted")
    let planned = try RestorePlan.steps(for: observed)
    try checkFlagFiles()
    if existing == nil { try checkHost() }
    for warning in target.warnings { printError("Warning: \(warning)") }
    return planned
  }

  /// Performs the effects that read the archive.
  func perform(_ effect: DataEffect, _ state: inout HostState, loop: EventLoop) async throws {
    switch effect {
    case .stageRestoredStore(let revision): try store.stageMemberData(currentRevision: revision)
    case .installRestoredFiles: try installFiles()
    case .installRestoredHostData: state.recovery.lacksHostData = try !installHostData()
    case .installRestoredStore: try store.replaceMemberData()
    case .resumeBackups(let isNewHost):
      let plan = try ClusterPlan.readExisting(in: directory)
      try await ScheduledBackup(plan: plan, directory: directory, loop: loop)
        .continueAfterRestore(isNewHost: isNewHost)
      await ClusterBackup(plan: plan, directory: directory, loop: loop).recordManualBackup(archive)
    default: break
    }
  }

  private static func existingPlan(in directory: ClusterDirectory) throws -> ClusterPlan? {
    do { return try ClusterPlan.read(directory) } catch let failure as CommandError {
      throw CommandError(
        failure.message,
        advice: "reboot or stop the cluster's processes, delete that file, and restore again")
    }
  }
}
