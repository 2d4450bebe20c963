public import Base
import KVStore
import Raft
import WAL

/// The result of verifying a stopped member's checkpoint and log. The check only reads.
public struct DirectoryCheckResult: Sendable {
  /// Each damaged checkpoint file, and the first damage in the log.
  public private(set) var errors: [MemberError] = []
  public private(set) var segmentCount = 0
  /// The entries of the log after the checkpoint.
  public private(set) var entryCount = 0
  /// Whether the log ends with an incomplete write, which the next start discards.
  public private(set) var hasTornWrite = false
  /// The state after all entries, including any that are not committed. Nil after an error.
  public private(set) var state: (revision: Int64, keys: Int)?

  /// Reads and verifies all files. Blocks. See `StoreMember.recover` for `mark` and `map`.
  public init(
    _ configuration: MemberConfiguration, on disk: any Disk, mark: AppliedEntryMark?,
    map: @escaping (FilePath) -> (any MappedFile)?
  ) {
    var loader = StateLoader(configuration, disk, map: map)
    let manifest = recordingError { () throws(MemberError) in try loader.loadManifest() }
    if let manifest { checkSegments(of: manifest, loader) }
    let durableFloor =
      LogEndFile.read(from: disk) ?? manifest.map {
        loader.minimumDurablePosition(for: mark, after: $0)
      } ?? .zero
    // Without a manifest, assume a checkpoint beyond all entries, so that the log's checksums can
    // still be verified.
    let last = manifest?.snapshot.last ?? EntryID(term: .zero, index: LogIndex(1 << 62))
    let log = WALInspectionResult(
      configuration.wal, on: disk, checkpoint: last,
      durableFloor: max(durableFloor, manifest?.durableFloor ?? .zero))
    (entryCount, hasTornWrite) = (log.entries.count, log.tornPosition != nil)
    if let error = log.error { errors.append(.log(error)) }
    guard let manifest, errors.isEmpty else { return }
    state = recordingError { () throws(MemberError) in
      var keySpace = try loader.loadKeySpace(manifest.state)
      for entry in log.entries {
        try StoreMember.replay(configuration.decrypted(entry), on: &keySpace)
      }
      return (keySpace.revision, keySpace.keyCount)
    }
  }

  private mutating func checkSegments(of manifest: CheckpointManifest, _ loader: StateLoader) {
    do throws(KVFormatError) {
      for id in try KeySpaceRestorer.segments(of: manifest.state) {
        segmentCount += 1
        _ = recordingError { () throws(MemberError) in try loader.verifiedSegment(id) }
      }
    } catch {
      errors.append(.state(error))
    }
  }

  private mutating func recordingError<Value>(_ body: () throws(MemberError) -> Value) -> Value? {
    do {
      return try body()
    } catch {
      errors.append(error)
      return nil
    }
  }
}
