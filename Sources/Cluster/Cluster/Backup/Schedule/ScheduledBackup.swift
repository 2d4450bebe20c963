import Base
import ClusterCore
import CommandKit
import Cryptography
import EtcdAPI
import EventLoop
import JSON
import Linux
import StoreClient

/// Runs the action that `BackupSchedule` chooses on a control plane host, and publishes the result.
final class ScheduledBackup {
  private var backup: ClusterBackup
  /// This host's saved state. It is read at its first use, so `run` reads it under the lock.
  private(set) lazy var schedule = savedSchedule()
  /// Nil unless the control plane hosts take their backups in turn.
  private var rotation: VolumeBackupRunStore?

  private var plan: ClusterPlan { backup.plan }
  private var directory: ClusterDirectory { backup.directory }
  private var stateFile: String { directory.run + "/backup-schedule.json" }
  private var lockFile: String { directory.run + "/backup.lock" }
  private var series: BackupSeries { plan.backupSeries(.scheduled) }

  init(plan: ClusterPlan, directory: ClusterDirectory, loop: EventLoop, steps: StepPrinter? = nil) {
    backup = ClusterBackup(
      plan: plan, directory: directory, loop: loop, steps: steps, keepsReserve: true)
  }

  /// Whether a backup is running. The saved state cannot distinguish that from an interruption.
  var isRunning: Bool { (try? Files.open(lockFile, .read).tryLock(exclusive: false)) == false }

  /// The status of a host that does not write it to the store. Nil before its first backup.
  var localStatus: HostBackupStatus? { Files.exists(stateFile) ? schedule.backupStatus : nil }

  /// Takes a backup if one is due or `isForced`. Returns nil if it took none. A forced backup waits
  /// for a running one.
  func run(isForced: Bool) async throws -> HostBackupStatus.Success? {
    // Do not run during an unfinished restore, which may still have to pause backup uploads.
    try directory.requireNoInterruptedRestore()
    let lock = try Files.open(lockFile, [.write, .create])
    defer { extendLifetime(lock) }
    if try !lock.tryLock() {
      guard isForced else { return nil }
      backup.steps?.printStep("waiting", "a scheduled backup is running")
      try lock.lock()
    }
    do {
      let success = try await attemptBackup(isForced: isForced)
      try saveSchedule()
      // Record a failure if volumes could not be copied, so that another host retries. That host
      // may be able to reach their nodes.
      await rotation?.recordResult(hasSucceeded: success?.omittedVolumes?.failure == nil)
      await writeStatusToStore()
      return success
    } catch {
      schedule.recordFailure("\(error)", now: Machine.wallTime())
      // The disk may be full. The original error is more important than this one.
      try? saveSchedule()
      await rotation?.recordResult(hasSucceeded: false)
      await writeStatusToStore()
      throw error
    }
  }

  /// Writes this host's backup status to a restored store. On a new host, it also pauses backups to
  /// the configured destinations, because the original cluster may still be using them.
  func continueAfterRestore(isNewHost: Bool) async throws {
    var stored = try await StoredBackupSettings(from: backup.access)
    if isNewHost, stored.settings.leavesCluster {
      stored.settings.isPaused = true
      try await stored.save(to: backup.access)
    }
    if stored.settings.isPaused { BackupSettings.warnBackupsArePaused() }
    _ = schedule.decideAction(stored.settings, revision: stored.revision, now: Machine.wallTime())
    try saveSchedule()
    await writeStatusToStore()
  }

  private func attemptBackup(isForced: Bool) async throws -> HostBackupStatus.Success? {
    let stored: StoredBackupSettings
    do {
      stored = try await StoredBackupSettings(from: backup.access)
    } catch let error as StoreError where !isForced {
      // This does not count as a failed backup, because none may be due.
      Logger("backup").warn("failed to read the backup settings", ["error": "\(error)"])
      return nil
    }
    let host = try await HostBackupSettings(stored.settings, access: backup.access)
    let (settings, now) = (host.settings, Machine.wallTime())
    backup.passphrase = host.passphrase
    schedule.recordKeyExport(isNeeded: host.needsKeyExport, isAwaited: host.awaitsKeyExport)
    schedule.recordKeysDigest(try keysDigest())
    if settings.includesVolumes, !plan.otherServers(with: .controlPlane).isEmpty {
      rotation = await VolumeBackupRunStore(from: backup.access)
    }
    let due = schedule.decideAction(
      settings, revision: stored.revision, now: now, after: rotation?.last)
    let action = isForced ? .backUp : due
    if action == .wait { return nil }
    if action == .backUp, await rotation?.tryBeginRun(at: now) == false, !isForced { return nil }
    schedule.beginAttempt(settingsRevision: stored.revision, now: now)
    try saveSchedule()
    try await host.requireEncryptionIfStoreEncrypted(backup.access)
    if let path = settings.directory {
      try schedule.requireSameMount(MountChecks.mountPoint(of: path), of: path)
    }
    let archive = try await archive(for: action, settings, now: now)
    let success = HostBackupStatus.Success(
      time: .creationTime(backupName: archive.name, modified: archive.manifest.created),
      location: try await upload(archive, settings)?.description ?? archive.name,
      sizeBytes: Int64(clamping: archive.sizeBytes), omittedVolumes: archive.omittedVolumes,
      omittedData: archive.omittedHostData, isEncrypted: archive.isEncrypted)
    schedule.recordSuccess(success)
    guard schedule.needsTestRestore(settings, now: now) else { return success }
    try saveSchedule()
    let source = try UnverifiedBackupFile(path: archive.name, passphrase: host.passphrase)
    let result = try TestRestoreProcess.run(source, printsSteps: false)
    backup.steps?.printStep("rehearsal", "\(result.outcome.rawValue): \(result.message)")
    schedule.recordTestRestore(result)
    return success
  }

  /// Opens the backup whose upload is pending, or writes a new one and deletes the expired ones.
  private func archive(for action: BackupSchedule.Action, _ settings: BackupSettings, now: WallTime)
    async throws -> BackupArchive
  {
    if case .upload(let pending) = action, Files.exists(pending) {
      return try BackupArchive(path: pending, passphrase: backup.passphrase, steps: backup.steps)
    }
    let target = try BackupDirectory(settings.directory ?? directory.backups, series: series)
    let path = "\(target.path)/\(try target.newName(backup.format))"
    let archive = try await backup.write(to: path, includingVolumes: settings.includesVolumes)
    try target.prune { try expired(among: $0, after: archive, settings, \.localRetention) }
    schedule.recordPendingUpload(of: settings.s3 == nil ? nil : path, now: now)
    try saveSchedule()
    return archive
  }

  /// Returns nil if uploads are off.
  private func upload(_ archive: BackupArchive, _ settings: BackupSettings) async throws
    -> S3Location?
  {
    guard let s3 = settings.s3 else { return nil }
    let client = try S3Client(
      s3.connectionSettings, in: directory, loop: backup.loop, steps: backup.steps)
    let prefix = s3.location.appending("")
    let object = prefix.appending(BackupDirectory.fileName(of: archive.name))
    try await client.upload(archive.name, to: object)
    guard settings.prunesS3 else { return object }
    do {
      let names = try await client.list(prefix).compactMap { $0.key.removingPrefix(prefix.key) }
      for name in try expired(among: names, after: archive, settings, \.s3Retention) {
        try await client.delete(prefix.appending(name))
      }
    } catch let error as CommandError {
      printError(
        "Warning: the backup was uploaded, but expired ones remain: \(error.message); if the "
          + "bucket deletes them, run 'keelson backups config --s3-prune=false'")
    }
    return object
  }

  private func expired(
    among names: [String], after archive: BackupArchive, _ settings: BackupSettings,
    _ retention: WritableKeyPath<BackupSchedule, BackupRetention>
  ) throws -> [String] {
    let hosts = Set(try plan.otherHosts(in: directory).map(\.name) + [plan.hostName])
    return schedule[keyPath: retention].expiredBackups(
      among: names, of: series, newest: BackupDirectory.fileName(of: archive.name),
      missingVolumes: archive.volumeIndex?.failures.keys.sorted() ?? [], settings: settings,
      currentHosts: hosts)
  }

  private func keysDigest() throws -> String {
    let authorities = try plan.domains.map { try Files.read(directory.certificateFile($0.caName)) }
    let keys = Bytes(joining: authorities + [try directory.storeKey() ?? Bytes()])
    return Hex.encode(Digest.hash(keys, .sha256))
  }

  /// Returns a new state if the file is missing or corrupt.
  private func savedSchedule() -> BackupSchedule {
    let saved = BackupSchedule(try? JSONValue(parsing: Files.read(stateFile)))
    if let saved, saved.backupStatus.host == plan.hostName { return saved }
    let interval = BackupSettings().interval
    return BackupSchedule(
      HostBackupStatus(host: plan.hostName, interval: interval, since: Machine.wallTime()))
  }

  private func saveSchedule() throws {
    try Files.update(stateFile, to: Bytes(schedule.json.text() + "\n"))
  }

  /// Writes the backup status to the store if it differs. After a failure, the next check retries.
  private func writeStatusToStore() async {
    // A standalone store must contain only the user's keys.
    guard !plan.isStoreOnly else { return }
    let record = schedule.backupStatus
    let (key, value) = (Bytes(HostBackupStatus.key(of: record.host)), Bytes(record.json.text()))
    do {
      try await backup.access.withStore { store in
        guard try await store.client.get(key)?.value != value else { return }
        _ = try await store.client.put(PutRequest(key: key, value: value))
      }
    } catch {
      Logger("backup").warn("failed to save the backup status in the store", ["error": "\(error)"])
    }
  }
}
