import Base
import EtcdAPI
import KVStore

/// The backups that clients are reading: etcd's `Maintenance.Snapshot`. The server appends the
/// final SHA-256.
struct BackupsInProgress {
  private struct Backup {
    let origin: RequestOrigin
    var writer: IncrementalBackup
    /// When the client stopped reading, or nil while it reads.
    var congestedSince: Instant?
  }

  /// The maximum number of open backups. Each retains history that a compaction would free.
  private static let countMax = 4
  fileprivate static let readTimeout = Duration.seconds(30)
  /// The bytes of state that one `sendNextChunk` processes, and the maximum size of one message.
  private static let sliceBytes = 512 << 10

  private var backups: [Backup] = []

  var isFull: Bool { backups.count >= Self.countMax }
  var hasWork: Bool { backups.contains { $0.congestedSince == nil } }

  mutating func add(_ writer: IncrementalBackup, for origin: RequestOrigin) {
    backups.append(Backup(origin: origin, writer: writer))
  }

  /// Sends one chunk of the next backup, in round-robin order.
  mutating func sendNextChunk(storageVersion: String, into output: inout MemberStepOutput) {
    guard let index = backups.firstIndex(where: { $0.congestedSince == nil }) else { return }
    var backup = backups.remove(at: index)
    var remaining = backup.writer.nextChunk(bytesMax: Self.sliceBytes)
    while !remaining.isEmpty {
      var response = SnapshotResponse()
      response.blob = remaining.prefix(Self.sliceBytes)
      remaining = remaining.dropFirst(response.blob.count)
      response.remainingBytes = backup.writer.remainingBytes + UInt64(remaining.count)
      response.version = storageVersion
      output.sendStreamMessage(response, to: backup.origin)
    }
    if backup.writer.isFinished {
      output.endCall(backup.origin, .ok)
    } else {
      backups.append(backup)
    }
  }

  mutating func setCongested(_ origin: RequestOrigin, since instant: Instant?) {
    guard let index = backups.firstIndex(where: { $0.origin == origin }) else { return }
    backups[index].congestedSince = instant
  }

  mutating func cancelBackup(_ origin: RequestOrigin) { backups.removeAll { $0.origin == origin } }

  mutating func endTimedOutBackups(at now: Instant, into output: inout MemberStepOutput) {
    func isExpired(_ backup: Backup) -> Bool {
      backup.congestedSince.map { now - $0 >= Self.readTimeout } ?? false
    }
    for backup in backups where isExpired(backup) { output.endCall(backup.origin, .backupNotRead) }
    backups.removeAll(where: isExpired)
  }
}

extension EtcdStatus {
  static let backupNotRead = EtcdStatus(
    code: 4,
    text:
      "etcdserver: the client did not read from the snapshot stream for \(BackupsInProgress.readTimeout)"
  )
}
