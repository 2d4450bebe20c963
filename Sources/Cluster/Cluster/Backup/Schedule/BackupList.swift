import Base
import ClusterCore
import CommandKit
import EventLoop
import Linux

/// The table of `keelson backups list`.
struct BackupList {
  let directory: ClusterDirectory
  let loop: EventLoop
  var rows: [[String]] = []

  /// Adds this host's files, and the objects of all hosts in S3. The default directory is listed
  /// even if the cluster is down or has been removed.
  mutating func addAllBackups() async throws {
    try addFiles(in: directory.backups)
    guard let plan = try ClusterPlan.read(directory), plan.roles.isServer else { return }
    let backup = ScheduledBackup(plan: plan, directory: directory, loop: loop)
    let record = backup.schedule.backupStatus
    if let last = record.lastSuccess { last.omittedVolumes?.warn(about: last.location) }
    if let failure = record.lastFailure, !backup.isRunning {
      printError("Warning: the last backup failed at \(failure.time.rfc3339): \(failure.message)")
    }
    let access = StoreClientFactory(plan: plan, directory: directory, loop: loop)
    let settings = try await StoredBackupSettings(from: access).settings
    if let path = settings.directory { try addFiles(in: path) }
    if let s3 = settings.s3 { try await addObjects(in: s3.location, access: s3.connectionSettings) }
  }

  mutating func addObjects(in prefix: S3Location, access: S3ConnectionSettings) async throws {
    for object in try await S3Client(access, in: directory, loop: loop).list(prefix.appending("")) {
      let found = prefix.withKey(object.key)
      if !found.isPrefix { add("\(found)", UInt64(object.sizeBytes), modified: object.modified) }
    }
  }

  func printTable() {
    guard !rows.isEmpty else { return }
    let sorted = rows.sorted { ($0[0], $0[2]) < ($1[0], $1[2]) }
    printOutput(TextTable.kubectl.text([["CREATED", "SIZE", "LOCATION"]] + sorted), terminator: "")
  }

  private mutating func addFiles(in path: String) throws {
    guard Files.exists(path) else { return }
    for name in try Files.list(path) where !name.hasSuffix(bytes: PartialFile.suffix) {
      // Retention may delete the file at any time.
      guard let status = try? Files.status("\(path)/\(name)"), status.kind == .file else {
        continue
      }
      let modified = WallTime(milliseconds: status.modifiedNanoseconds / 1_000_000)
      add("\(path)/\(name)", status.size, modified: modified)
    }
  }

  private mutating func add(_ location: String, _ sizeBytes: UInt64, modified: WallTime) {
    let created = WallTime.creationTime(backupName: location, modified: modified)
    rows.append([created.rfc3339, formatMebibytes(min(sizeBytes, 1 << 56)), location])
  }
}
