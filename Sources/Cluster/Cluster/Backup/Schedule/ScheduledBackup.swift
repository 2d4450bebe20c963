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
struct ScheduledBackup {
  let plan: ClusterPlan
  let directory: ClusterDirectory
  let loop: EventLoop
  var steps: StepPrinter?

  private var access: StoreClientFactory {
    StoreClientFactory(plan: plan, directory: directory, loop: loop)
  }
  private var stateFile: String { directory.run + "/backup-schedule.json" }
  private var lockFile: String { directory.run + "/backup.lock" }
  private var series: BackupSeries { plan.backupSeries(.scheduled) }

  /// Takes a backup if one is due or `isForced`. Returns nil if it took none. A forced backup waits
  /// for a running one.
  func run(isForced: Bool) async throws -> HostBackupStatus.Success? {
    // Do not run during an unfinished restore, which may still have to pause backup uploads.
    try directory.requireNoInterruptedRestore()
    let lock = try Files.open(lockFile, [.write, .create])
    defer { extendLifetime(lock) }
    if try !lock.tryLock() {
      guard isForced else { return nil }
      steps?.printStep("waiting", "a scheduled backup is running")
      try lock.lock()
    }
    var schedule = savedSchedule()
    var lastRun = VolumeBackupRunStore(access: access)
    do {
      let success = try await attemptBackup(&schedule, &lastRun, isForced: isForced)
      try save(schedule)
      // Record a failure if volumes could not be copied, so that another host retries. That host
      // may be able to reach their nodes.
      await lastRun.recordResult(hasSucceeded: success?.omittedVolumes?.failure == nil)
      await writeStatusToStore(schedule.backupStatus)
      return success
    } catch {
      schedule.recordFailure("\(error)", now: Machine.wallTime())
      // The disk may be full. The original error is more important than this one.
      try? save(schedule)
      await lastRun.recordResult(hasSucceeded: false)
      await writeStatusToStore(schedule.backupStatus)
      throw error
    }
  }

  /// Writes this host's backup status to a restored store. On a new host, it also pauses backups to
  /// the configured destinations, because the original cluster may still be using them.
  func continueAfterRestore(isNewHost: Bool) async throws {
    var stored = try await StoredBackupSettings(from: access)
    if isNewHost, stored.settings.leavesCluster {
      stored.settings.isPaused = true
      try await stored.save(to: access)
    }
    if stored.settings.isPaused { BackupSettings.warnBackupsArePaused() }
    var schedule = savedSchedule()
    _ = schedule.decideAction(stored.settings, revision: stored.revision, now: Machine.wallTime())
    try save(schedule)
    await writeStatusToStore(schedule.backupStatus)
  }

  /// Whether a backup is running. The saved state cannot distinguish that from an interruption.
  var isRunning: Bool { (try? Files.open(lockFile, .read).tryLock(exclusive: false)) == false }

  /// Returns this host's saved schedule state, or a new state if the file is missing or corrupt.
  func savedSchedule() -> BackupSchedule {
    let saved = BackupSchedule(try? JSONValue(parsing: Files.read(stateFile)))
    if let saved, saved.backupStatus.host == plan.hostName { return saved }
    let interval = BackupSettings().interval
    return BackupSchedule(
      HostBackupStatus(host: plan.hostName, interval: interval, since: Machine.wallTime()))
  }

  /// The status of a host that does not write it to the store. Nil before its first backup.
  var localStatus: HostBackupStatus? {
    Files.exists(stateFile) ? savedSchedule().backupStatus : nil
  }

  private func attemptBackup(
    _ schedule: inout BackupSchedule, _ lastRun: inout VolumeBackupRunStore, isForced: Bool
  ) async throws -> HostBackupStatus.Success? {
    guard let stored = try await readSettings(isForced: isForced) else { return nil }
    let host = try await HostBackupSettings(stored.settings, access: access)
    let (settings, now) = (host.settings, Machine.wallTime())
    schedule.recordKeyExport(isNeeded: host.needsKeyExport, isAwaited: host.awaitsKeyExport)
    schedule.recordKeysDigest(try keysDigest())
    let coordinatesWithOtherHosts =
      settings.includesVolumes && !plan.otherServers(with: .controlPlane).isEmpty
    if coordinatesWithOtherHosts { await lastRun.loadFromStore() }
    let scheduledAction = schedule.decideAction(
      settings, revision: stored.revision, now: now, after: lastRun.last)
    let action = isForced ? .backUp : scheduledAction
    if action == .wait { return nil }
    if coordinatesWithOtherHosts, action == .backUp, await !lastRun.tryBeginRun(at: now), !isForced
    {
      return nil
    }
    schedule.beginAttempt(settingsRevision: stored.revision, now: now)
    try save(schedule)
    try await host.requireEncryptionIfStoreEncrypted(access)
    if let path = settings.directory { try requireSameMount(of: path, &schedule) }
    let archive: BackupArchive
    if case .upload(let pending) = action, Files.exists(pending) {
      archive = try BackupArchive(
        path: pending, passphrase: host.passphrase, steps: steps)
    } else {
      archive = try await writeBackup(host, &schedule.localRetention)
      schedule.recordPendingUpload(of: settings.s3 == nil ? nil : archive.name, now: now)
      try save(schedule)
    }
    let path = archive.name
    let location = try upload(archive, settings, &schedule.s3Retention)
    let success = HostBackupStatus.Success(
      time: series.creationTime(of: BackupDirectory.fileName(of: path)) ?? now,
      location: location ?? path,
      sizeBytes: Int64(clamping: archive.sizeBytes), omittedVolumes: archive.omittedVolumes,
      omittedData: archive.omittedHostData, isEncrypted: archive.isEncrypted)
    schedule.recordSuccess(success)
    if schedule.needsTestRestore(settings, now: now) {
      try save(schedule)
      let source = try UnverifiedBackupFile(
        path: path, name: path, passphrase: host.passphrase)
      let result = try TestRestoreProcess.run(source, printsSteps: false)
      steps?.printStep("rehearsal", "\(result.outcome.rawValue): \(result.message)")
      schedule.recordTestRestore(result)
    }
    return success
  }

  /// Returns nil if the store is down. This does not count as a failed backup, because none may be
  /// due.
  private func readSettings(isForced: Bool) async throws -> StoredBackupSettings? {
    do {
      return try await StoredBackupSettings(from: access)
    } catch {
      guard !isForced, error is StoreError else { throw error }
      Logger("backup").warn("failed to read the backup settings", ["error": "\(error)"])
      return nil
    }
  }

  /// Throws if the mount point of the backup directory has changed. The host records the mount
  /// point, because a manually mounted share is not in /etc/fstab.
  private func requireSameMount(of path: String, _ schedule: inout BackupSchedule) throws {
    let mountPoint = try MountChecks.mountPoint(of: path)
    guard let missing = schedule.observeMountPoint(mountPoint, of: path) else { return }
    throw CommandError(
      "cannot use the backup directory \(path): \(missing) is no longer mounted",
      advice: "mount it, or choose another directory with 'keelson backups config --directory'")
  }

  private func writeBackup(_ host: HostBackupSettings, _ retention: inout BackupRetention)
    async throws -> BackupArchive
  {
    let settings = host.settings
    let target = try BackupDirectory(settings.directory ?? directory.backups, series: series)
    let path = try await target.unusedPath(host.format, loop: loop)
    let backup = ClusterBackup(
      plan: plan, directory: directory, loop: loop, passphrase: host.passphrase,
      steps: steps, keepsReserve: true)
    let archive = try await backup.write(to: path, includingVolumes: settings.includesVolumes)
    let hosts = try hostNames()
    try target.prune { expiredBackups(among: $0, after: archive, settings, hosts, &retention) }
    return archive
  }

  /// Returns the object's URL, or nil if uploads are off.
  private func upload(
    _ archive: BackupArchive, _ settings: BackupSettings, _ retention: inout BackupRetention
  ) throws -> String? {
    guard let destination = settings.s3 else { return nil }
    let (client, prefix) = (
      try S3Client(destination.connectionSettings), destination.location.appending("")
    )
    let object = prefix.appending(BackupDirectory.fileName(of: archive.name))
    try client.upload(archive.name, to: object, steps: steps)
    guard settings.prunesS3 else { return object.description }
    do {
      let names = try client.list(prefix).compactMap { $0.key.removingPrefix(prefix.key) }
      let expired = expiredBackups(
        among: names, after: archive, settings, try hostNames(), &retention)
      for name in expired { try client.delete(prefix.appending(name)) }
    } catch let error as CommandError {
      printError(
        "Warning: the backup was uploaded, but expired ones remain: \(error.message); if the "
          + "bucket deletes them, run 'keelson backups config --s3-prune=false'")
    }
    return object.description
  }

  private func expiredBackups(
    among names: [String], after archive: BackupArchive, _ settings: BackupSettings,
    _ hosts: Set<String>, _ retention: inout BackupRetention
  ) -> [String] {
    retention.expiredBackups(
      among: names, of: series, newest: BackupDirectory.fileName(of: archive.name),
      missingVolumes: archive.volumeIndex?.failures.keys.sorted() ?? [], settings: settings,
      currentHosts: hosts)
  }

  private func keysDigest() throws -> String {
    let authorities = try plan.domains.map { try Files.read(directory.certificateFile($0.caName)) }
    let keys = Bytes(joining: authorities + [try directory.storeKey() ?? Bytes()])
    return Hex.encode(Digest.hash(keys, .sha256))
  }

  private func hostNames() throws -> Set<String> {
    Set(try plan.otherHosts(in: directory).map(\.name) + [plan.hostName])
  }

  private func save(_ schedule: BackupSchedule) throws {
    try Files.update(stateFile, to: Bytes(schedule.json.text() + "\n"))
  }

  /// Writes the backup status to the store if it differs. After a failure, the next check retries.
  private func writeStatusToStore(_ record: HostBackupStatus) async {
    // A standalone store must contain only the user's keys.
    guard !plan.isStoreOnly else { return }
    let (key, value) = (Bytes(HostBackupStatus.key(of: record.host)), Bytes(record.json.text()))
    do {
      try await access.withStore { store in
        guard try await store.client.get(key)?.value != value else { return }
        _ = try await store.client.put(PutRequest(key: key, value: value))
      }
    } catch {
      Logger("backup").warn("failed to save the backup status in the store", ["error": "\(error)"])
    }
  }
}
