import Base
import EtcdAPI
import KVStore
import Protobuf

/// A backup that a client is reading: etcd's `Maintenance.Snapshot`. The server appends the final
/// SHA-256.
struct OpenBackup {
  let origin: RequestOrigin
  var writer: IncrementalBackup
  /// When the client stopped reading, or nil while it reads.
  var congestedSince: Instant?

  /// The maximum number of open backups. Each retains history that a compaction would free.
  static let countMax = 4
  static let readTimeout = Duration.seconds(30)
  /// The bytes of state that one step processes, and the maximum size of one message.
  static let sliceBytes = 512 << 10
}

extension EtcdStatus {
  static let backupNotRead = EtcdStatus(
    code: 4,
    text:
      "etcdserver: the client did not read from the snapshot stream for \(OpenBackup.readTimeout)")
}

extension StoreMember {
  var hasBackupToSend: Bool { backups.contains { $0.congestedSince == nil } }

  mutating func startBackup(for read: WaitingRead) {
    guard backups.count < OpenBackup.countMax else {
      return output.end(read.origin, .tooManyRequests)
    }
    do throws(KVError) {
      let writer = try keySpace.startBackup(identity: read.identity)
      backups.append(OpenBackup(origin: read.origin, writer: writer))
    } catch {
      output.end(read.origin, error.status)
    }
  }

  /// Sends one slice of the next backup, in round-robin order.
  mutating func continueBackups() {
    guard let index = backups.firstIndex(where: { $0.congestedSince == nil }) else { return }
    var backup = backups.remove(at: index)
    var remaining = backup.writer.next(bytesMax: OpenBackup.sliceBytes)
    while !remaining.isEmpty {
      var response = SnapshotResponse()
      response.blob = remaining.prefix(OpenBackup.sliceBytes)
      remaining = remaining.dropFirst(response.blob.count)
      response.remainingBytes = backup.writer.remainingBytes + UInt64(remaining.count)
      response.version = configuration.storageVersion
      output.stream(response, to: backup.origin)
    }
    if backup.writer.isFinished {
      output.end(backup.origin, .ok)
    } else {
      backups.append(backup)
    }
  }

  mutating func setBackupCongested(_ origin: RequestOrigin, _ isCongested: Bool) {
    guard let index = backups.firstIndex(where: { $0.origin == origin }) else { return }
    backups[index].congestedSince = isCongested ? now.instant : nil
  }

  mutating func expireBackups() {
    let now = now.instant
    func isExpired(_ backup: OpenBackup) -> Bool {
      backup.congestedSince.map { now - $0 >= OpenBackup.readTimeout } ?? false
    }
    output.reply.items += backups.filter(isExpired).map { .end($0.origin, .backupNotRead) }
    backups.removeAll(where: isExpired)
  }
}
