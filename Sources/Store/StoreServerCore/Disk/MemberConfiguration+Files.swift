import Base
import KVStore
import Raft
import WAL

/// Builds the disk operations for a member's files, and encrypts the data if that is configured.
extension MemberConfiguration {
  /// Returns the disk submissions that write a segment, each small and synced. They write to the
  /// segment's own file unless `temporaryFile` is given.
  func writeOperations(_ bytes: Bytes, as id: SegmentID, to temporaryFile: FilePath? = nil)
    -> [[DiskOperation]]
  {
    let stored = encryption.encrypt(bytes, for: CheckpointManifest.segmentFilePath(id))
    let file = temporaryFile ?? CheckpointManifest.segmentFilePath(id)
    if wal.plantedBug.is(.segmentUnsynced) {
      return [[.create(file, size: 0), .write(file, offset: 0, stored)]]
    }
    // Add the encryption overhead to the write size, so that it does not require an additional
    // write and sync.
    let step = limits.checkpointWriteBytes + stored.count - bytes.count
    return stride(from: 0, to: stored.count, by: step).map { offset in
      let chunk = stored.dropFirst(offset).prefix(step)
      let creation: [DiskOperation] = offset == 0 ? [.create(file, size: 0)] : []
      return creation + [.write(file, offset: UInt64(offset), chunk), .sync(file)]
    }
  }

  /// Returns the operations that atomically replace the manifest, after syncing the directory
  /// entries of its segments.
  func writeOperations(_ manifest: CheckpointManifest) -> [DiskOperation] {
    let bytes = encryption.encrypt(manifest.encoded(), for: CheckpointManifest.file)
    return [
      .syncDirectory(MemberDirectory.checkpoints),
      .create(CheckpointManifest.temporaryFile, size: 0),
      .write(CheckpointManifest.temporaryFile, offset: 0, bytes),
      .sync(CheckpointManifest.temporaryFile),
      .rename(CheckpointManifest.temporaryFile, to: CheckpointManifest.file),
      .syncDirectory(MemberDirectory.checkpoints),
    ]
  }

  /// Encrypts entries for the log. Only commands contain client data.
  func encrypted(_ entries: [Entry]) -> [Entry] {
    guard encryption.current != nil else { return entries }
    return entries.map { entry in
      guard entry.kind == .command else { return entry }
      let payload = encryption.encrypt(entry.payload, for: wal.directory, part: " \(entry.id)")
      return Entry(id: entry.id, kind: entry.kind, payload: payload)
    }
  }

  func decrypted(_ entry: Entry) throws(MemberError) -> Entry {
    guard EncryptionAtRest.keyName(of: entry.payload) != nil else { return entry }
    let payload = try encryption.decrypt(entry.payload, of: wal.directory, part: " \(entry.id)")
    return Entry(id: entry.id, kind: entry.kind, payload: payload)
  }
}
