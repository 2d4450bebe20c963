public import Base
import KVStore

/// Information about a data directory that is read from its manifest alone.
public struct CheckpointSummary: Sendable {
  public let isEncrypted: Bool
  /// A revision that the member had reached. Nil if the manifest is damaged or cannot be decrypted.
  public let revision: Int64?

  public static var file: FilePath { CheckpointManifest.file }

  public init(_ stored: Bytes, encryption: EncryptionAtRest) {
    isEncrypted = EncryptionAtRest.keyName(of: stored) != nil
    let manifest = try? CheckpointManifest(decoding: encryption.decrypt(stored, of: Self.file))
    revision = manifest.flatMap { try? KeySpaceRestorer.revision(of: $0.state) }
  }
}
