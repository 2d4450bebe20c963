import Base
import Cryptography
import EtcdAPI
import Protobuf
import StoreServerCore

/// Computes the SHA-256 of each backup stream, which is sent as its last message, as in etcd.
struct BackupChecksums {
  private var digests: [RequestOrigin: Digest] = [:]

  /// Adds a SnapshotResponse to the checksum of its stream.
  mutating func addMessage(_ message: Bytes, to origin: RequestOrigin) {
    let digest = digests[origin] ?? Digest(.sha256)
    digests[origin] = digest
    do throws(ProtobufError) {
      digest.update(try SnapshotResponse(decoding: message).blob)
    } catch {
      preconditionFailure("cannot decode an internal snapshot message: \(error)")
    }
  }

  /// Stops tracking a backup and returns its checksum message. Returns nil for other calls.
  @discardableResult mutating func takeChecksumMessage(_ origin: RequestOrigin) -> Bytes? {
    digests.removeValue(forKey: origin).map { SnapshotResponse(blob: $0.finish()).encoded }
  }
}
