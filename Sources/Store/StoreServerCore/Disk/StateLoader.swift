import Base
import KVStore
import Raft
import WAL

/// The contents of a data directory: the state of its latest checkpoint, and the log after it.
struct StoredMemberState: ~Copyable {
  let checkpoint: StoredCheckpoint
  var keySpace: KeySpace
  var log: WriteAheadLog
  let hardState: HardState
  /// The decrypted entries after the checkpoint.
  let entries: [Entry]
  /// The position at which an incomplete last batch was discarded.
  let tornPosition: WALPosition?
}

/// Loads a data directory and cleans up after a crash. Every call blocks.
///
/// Files that are not encrypted with the current key are rewritten one by one, with the manifest
/// last. A manifest with the current key therefore implies that no older log remains, and an
/// interrupted start can resume.
struct StateLoader {
  private let configuration: MemberConfiguration
  private let disk: any Disk
  private let map: (FilePath) -> (any MappedFile)?
  /// The segments that are not stored with the current key.
  private var staleSegments: [SegmentID] = []
  private var isManifestStale = false

  private static let temporarySegment: FilePath = "checkpoint/segment.new"

  init(
    _ configuration: MemberConfiguration, _ disk: any Disk,
    map: @escaping (FilePath) -> (any MappedFile)? = { _ in nil }
  ) {
    (self.configuration, self.disk, self.map) = (configuration, disk, map)
  }

  consuming func load(mark: AppliedEntryMark? = nil) throws(MemberError) -> StoredMemberState {
    var manifest = try loadManifest()
    let keySpace = try loadKeySpace(manifest.state)
    let logEnd = LogEndFile.read(from: disk)
    manifest.durableFloor = max(
      manifest.durableFloor, logEnd ?? minimumDurablePosition(for: mark, after: manifest))
    try removeUnusedFiles(keySpace.segments)
    let recovery = try recoverLog(after: manifest)
    var (log, entries) = (recovery.log, [Entry]())
    for entry in recovery.entries { entries.append(try configuration.decrypted(entry)) }
    let isLogStale = recovery.entries.contains {
      $0.kind == .command && !configuration.encryption.usesCurrentKey($0.payload)
    }
    if isManifestStale || isLogStale || !staleSegments.isEmpty {
      for id in staleSegments {
        guard let bytes = keySpace.copyOfSegment(id) else {
          preconditionFailure("it was just loaded")
        }
        try replaceSegment(id, with: bytes)
      }
      try perform(
        log.replacementOperations(after: manifest.snapshot.last, configuration.encrypted(entries)))
      log = try recoverLog(after: manifest).log
      manifest.durableFloor = log.durable
      try perform(configuration.writeOperations(manifest))
    }
    try perform(
      (logEnd == nil ? LogEndFile.reset : []) + [LogEndFile.updateOperation(to: log.durable)])
    // A checkpoint copied from a peer can have a later term than the log. Adopt that term, because
    // this member would otherwise acknowledge the checkpoint's index to a stale leader.
    let term = manifest.snapshot.last.term
    let hardState = recovery.hardState.term < term ? HardState(term: term) : recovery.hardState
    manifest.durableFloor = .zero
    return StoredMemberState(
      checkpoint: StoredCheckpoint(
        snapshot: manifest.snapshot, manifest: manifest.encoded(), segments: keySpace.segments),
      keySpace: keySpace, log: log, hardState: hardState, entries: entries,
      tornPosition: recovery.tornPosition)
  }

  /// Returns a lower bound for the log's durable end, for use when the `LogEndFile` file is
  /// missing. An unreadable last batch is treated as durable if the log lacks an entry that this
  /// member has applied.
  func minimumDurablePosition(for mark: AppliedEntryMark?, after manifest: CheckpointManifest)
    -> WALPosition
  {
    guard let mark else { return .zero }
    let last = manifest.snapshot.last
    let log = WALInspectionResult(
      configuration.wal, on: disk, checkpoint: last, durableFloor: manifest.durableFloor)
    guard let tornPosition = log.tornPosition,
      mark.applied.index > (log.entries.last?.index ?? last.index)
    else { return .zero }
    return WALPosition(generation: tornPosition.generation, offset: tornPosition.offset + 1)
  }

  mutating func loadManifest() throws(MemberError) -> CheckpointManifest {
    let file = CheckpointManifest.file
    let stored = try readFile(file)
    isManifestStale = !configuration.encryption.usesCurrentKey(stored)
    let bytes = try configuration.encryption.decrypt(stored, of: file)
    do throws(CheckpointManifest.DecodingError) {
      return try CheckpointManifest(decoding: bytes)
    } catch {
      switch error {
      case .unknownVersion(let version): throw .unknownVersion(file: file, version: version)
      case .damaged(let offset): throw .corrupt(file: file, offset: UInt64(offset))
      }
    }
  }

  mutating func loadKeySpace(_ manifest: Bytes) throws(MemberError) -> KeySpace {
    do {
      var restoration = try KeySpaceRestorer(
        manifest: manifest, configuration: configuration.keySpace)
      while let id = restoration.next {
        let file = CheckpointManifest.segmentFilePath(id)
        let header = try readFile(file, count: EncryptionAtRest.headerBytes)
        let isCurrent = configuration.encryption.usesCurrentKey(header)
        if !isCurrent { staleSegments.append(id) }
        if isCurrent, configuration.encryption.current == nil, let mapped = map(file) {
          try restoration.addSegment(mapped: mapped)
        } else {
          try restoration.addSegment(configuration.encryption.decrypt(readFile(file), of: file))
        }
      }
      return try restoration.buildKeySpace()
    } catch KVFormatError.wrongSegment(let id) {
      throw .corrupt(file: CheckpointManifest.segmentFilePath(id), offset: 0)
    } catch let error as KVFormatError {
      throw .state(error)
    } catch let error as MemberError {
      throw error
    } catch {
      preconditionFailure("nothing else is thrown here: \(error)")
    }
  }

  private func recoverLog(after manifest: CheckpointManifest) throws(MemberError) -> WALRecovery {
    do throws(WALError) {
      return try WriteAheadLog.recover(
        configuration.wal, from: disk, checkpoint: manifest.snapshot.last,
        durableFloor: manifest.durableFloor)
    } catch {
      if case .disk(let error) = error { throw .disk(error) }
      throw .log(error)
    }
  }

  /// Writes a segment's file atomically.
  func replaceSegment(_ id: SegmentID, with bytes: Bytes) throws(MemberError) {
    let writes = configuration.writeOperations(bytes, as: id, to: Self.temporarySegment).joined()
    try perform(
      writes + [.rename(Self.temporarySegment, to: CheckpointManifest.segmentFilePath(id))])
  }

  /// Returns a segment's content, or nil if its file is missing, unreadable or damaged.
  func readSegment(_ id: SegmentID) -> Bytes? { try? verifiedSegment(id) }

  func verifiedSegment(_ id: SegmentID) throws(MemberError) -> Bytes {
    let file = CheckpointManifest.segmentFilePath(id)
    let bytes = try configuration.encryption.decrypt(readFile(file), of: file)
    guard id.matches(bytes) else { throw .corrupt(file: file, offset: 0) }
    return bytes
  }

  func removeUnusedFiles(_ segments: [SegmentID]) throws(MemberError) {
    let directory = MemberDirectory.checkpoints
    let needed = Set(
      segments.map { CheckpointManifest.segmentFilePath($0) } + [CheckpointManifest.file])
    do throws(DiskError) {
      let unused = try disk.list(directory).map { FilePath("\(directory.text)/\($0)") }
        .filter { !needed.contains($0) }
      // Sync even if nothing is removed, because the previous process may have stopped on a failed
      // directory sync.
      try disk.perform(
        unused.map { .remove($0) } + [.syncDirectory(directory), .syncDirectory(nil)])
    } catch {
      throw .disk(error)
    }
  }

  private func readFile(_ file: FilePath, count: Int = .max) throws(MemberError) -> Bytes {
    do throws(DiskError) {
      return try disk.read(file, offset: 0, count: min(count, Int(clamping: try disk.size(file))))
    } catch {
      // The directory has an identity file, so this file must have existed.
      if case .notFound = error { throw .missing(file: file) }
      // EIO: the disk cannot read a sector.
      if case .failed(_, errno: 5) = error { throw .corrupt(file: file, offset: 0) }
      throw .disk(error)
    }
  }

  func perform(_ operations: [DiskOperation]) throws(MemberError) {
    do { try disk.perform(operations) } catch { throw .disk(error) }
  }
}
