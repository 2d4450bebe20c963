import Base
import Cryptography
import KVStore
import Linux

/// A Keelson or etcd backup on disk: a bbolt file followed by its SHA-256.
public final class BackupFile {
  public let path: String
  private let file: FileDescriptor
  /// The length without the checksum.
  private let imageBytes: UInt64
  private let hasChecksum: Bool

  /// The information that `snapshot status` prints.
  public struct Status: Equatable, Sendable {
    public let hash: UInt32
    public let revision: Int64
    /// The number of keys at that revision.
    public let keys: Int
    public let bytes: UInt64
  }

  private static let checksumBytes: UInt64 = 32
  private static let readBytes: UInt64 = 1 << 20

  public init(_ path: String) throws(RestoreError) {
    self.path = path
    let size: UInt64
    do throws(Errno) {
      file = try Files.open(path, .read)
      size = try file.status().size
    } catch {
      throw .system(path, error)
    }
    // Page sizes are multiples of 512 bytes. etcd detects the checksum in the same way.
    hasChecksum = size % 512 == Self.checksumBytes
    imageBytes = hasChecksum ? size - Self.checksumBytes : size
  }

  /// Reads the entire file, so it fails for any backup that could not be restored.
  public func status() throws(RestoreError) -> Status {
    let reader = try makeBoltReader()
    if hasChecksum { try verifyChecksum() }
    let state = try restoredKeySpace(of: reader)
    return Status(
      hash: try statusHash(of: reader), revision: state.revision, keys: state.keyCount,
      bytes: imageBytes)
  }

  func verifyChecksum() throws(RestoreError) {
    guard hasChecksum else { throw .checksumMissing(path) }
    let digest = Digest(.sha256)
    let expected: Bytes
    do throws(Errno) {
      for offset in stride(from: 0, to: imageBytes, by: Int(Self.readBytes)) {
        digest.update(try file.read(Int(min(Self.readBytes, imageBytes - offset)), at: offset))
      }
      expected = try file.read(Int(Self.checksumBytes), at: imageBytes)
    } catch {
      throw .system(path, error)
    }
    guard digest.finish() == expected else { throw .checksumWrong(path) }
  }

  func makeBoltReader() throws(RestoreError) -> BoltReader {
    do throws(BoltError) {
      return try BoltReader(size: imageBytes) { [self] offset, count in
        // On a read error, return no bytes. `BoltReader` then reports the page as missing.
        (try? file.read(count, at: offset)) ?? Bytes()
      }
    } catch {
      throw .backup(path, .file(error))
    }
  }

  func restoredKeySpace(of reader: BoltReader) throws(RestoreError) -> KeySpace {
    do { return try KeySpace.restored(from: reader) } catch { throw .backup(path, error) }
  }

  func statusHash(of reader: BoltReader) throws(RestoreError) -> UInt32 {
    do { return try reader.statusHash() } catch { throw .backup(path, error) }
  }
}
