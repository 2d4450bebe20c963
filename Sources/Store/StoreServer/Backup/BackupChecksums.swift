import Base
import Cryptography
import EtcdAPI
import Protobuf
import StoreServerCore

/// Follows the backups that clients read, to end each with its SHA-256 as etcd does.
struct BackupChecksums {
  private var digests: [RequestOrigin: Digest] = [:]

  /// Takes a SnapshotResponse of the core's.
  mutating func update(_ message: Bytes, to origin: RequestOrigin) {
    let digest = digests[origin] ?? Digest(.sha256)
    digests[origin] = digest
    do throws(ProtobufError) {
      digest.update(try SnapshotResponse(decoding: message).blob)
    } catch {
      preconditionFailure("cannot decode an internal snapshot message: \(error)")
    }
  }

  /// Forgets a backup, and returns the message that would end it; nil for any other call.
  @discardableResult
  mutating func finish(_ origin: RequestOrigin) -> Bytes? {
    guard let digest = digests.removeValue(forKey: origin) else { return nil }
    var response = SnapshotResponse()
    response.blob = digest.finish()
    return response.encoded
  }
}
