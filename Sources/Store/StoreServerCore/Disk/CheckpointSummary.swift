public import Base
import KVStore

/// Facts about a data directory that are read from its manifest alone, without segments or log.
public struct CheckpointSummary: Sendable {
  public let isEncrypted: Bool
  /// The member had come at least so far. It is nil where the manifest is damaged, or its key is
  /// not at hand.
  public let revision: Int64?

  /// The manifest's place within a data directory.
  public static var file: FilePath { CheckpointManifest.file }

  public init(_ stored: Bytes, encryption: Encryption) {
    isEncrypted = Encryption.keyName(of: stored) != nil
    do {
      let manifest = try CheckpointManifest(decoding: encryption.open(stored, of: Self.file))
      revision = try KeySpaceRestorer.revision(of: manifest.state)
    } catch {
      revision = nil
    }
  }
}
