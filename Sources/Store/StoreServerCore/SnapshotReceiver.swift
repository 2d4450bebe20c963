import Base
import KVStore
import Raft

/// A chunk of one file of a snapshot, received from a peer.
struct SnapshotChunk {
  let snapshot: LogIndex
  /// The file name, or empty for the manifest.
  let file: Bytes
  let offset: UInt64
  let total: UInt64
  let bytes: Bytes
}

/// Receives a snapshot from a peer. It fetches the manifest, and then the segments that the member
/// lacks, a few chunks at a time. Complete segments are kept if the transfer restarts.
struct SnapshotReceiver {
  private struct Download {
    let offered: SnapshotMetadata
    let source: NodeID
    /// The manifest, or nil until it has been received.
    var manifest: CheckpointManifest?
    /// The segments to fetch. The first one is being fetched.
    var missing = Deque<SegmentID>()
    /// The received part of the current file: the manifest, or the first of `missing`.
    var buffer = ByteBuffer()
    /// The number of chunks that are still expected for the last request.
    var expectedChunks = 0
    var idleTicks = 0

    var hasAllFiles: Bool { manifest != nil && missing.isEmpty }

    /// Whether the chunk continues the current file.
    func expects(_ chunk: SnapshotChunk) -> Bool {
      guard chunk.offset == UInt64(buffer.count), !chunk.bytes.isEmpty,
        UInt64(chunk.bytes.count) <= chunk.total - min(chunk.offset, chunk.total)
      else { return false }
      guard let manifest else {
        return chunk.file.isEmpty && chunk.snapshot >= offered.last.index
          && chunk.total <= SnapshotReceiver.manifestBytesMax
      }
      guard let segment = missing.first else { return false }
      return chunk.snapshot == manifest.snapshot.last.index && chunk.file == Bytes(segment.fileName)
        && chunk.total == segment.length
    }
  }

  private enum SegmentContent {
    case bytes(Bytes)
    case mapped(any MappedFile)
  }

  /// The maximum size of a peer's manifest, which lists the segments and holds all other state.
  static let manifestBytesMax: UInt64 = 1 << 30
  /// The transfer pauses while this many segments wait for the disk, which bounds its memory.
  private static let writingMax = 8

  private let configuration: MemberConfiguration
  private var transfer: Download?
  /// Whether the manifest has been submitted to the disk. The transfer cannot change any more.
  private(set) var isInstalling = false
  /// The complete segments of the snapshot, received or taken from the current state.
  private var collected: [SegmentID: SegmentContent] = [:]
  /// The segments whose files are being written, in order.
  private var writing = Deque<SegmentID>()

  init(_ configuration: MemberConfiguration) { self.configuration = configuration }

  var isReceiving: Bool { transfer != nil }
  var isReadyToInstall: Bool { transfer?.hasAllFiles == true && writing.isEmpty && !isInstalling }
  var manifest: CheckpointManifest? { transfer?.manifest }
  /// The complete segments, in no particular order.
  var segments: [SegmentID] { Array(collected.keys) }

  // MARK: - Fetching

  mutating func start(
    _ offered: SnapshotMetadata, from peer: NodeID, into output: inout MemberStepOutput
  ) {
    guard !isInstalling else { return }
    transfer = Download(offered: offered, source: peer)
    fetchNextSnapshotChunks(&output)
  }

  /// Fetches the manifest again, because the source has a newer snapshot.
  mutating func restart(from peer: NodeID, into output: inout MemberStepOutput) {
    if let transfer, transfer.source == peer { start(transfer.offered, from: peer, into: &output) }
  }

  mutating func handlePeerConnected(_ peer: NodeID, into output: inout MemberStepOutput) {
    if transfer?.source == peer { fetchNextSnapshotChunks(&output) }
  }

  mutating func cancel() { transfer = nil }

  /// Repeats the request if chunks were lost. Returns true if the transfer has timed out.
  mutating func tick(into output: inout MemberStepOutput) -> Bool {
    transfer?.idleTicks += 1
    guard transfer?.hasAllFiles == false, let idle = transfer?.idleTicks else { return false }
    if idle >= 10 * configuration.electionTicks { return true }
    if idle % configuration.electionTicks == 0 { fetchNextSnapshotChunks(&output) }
    transfer?.idleTicks = idle
    return false
  }

  private mutating func fetchNextSnapshotChunks(_ output: inout MemberStepOutput) {
    guard !isInstalling, writing.count < Self.writingMax, var next = transfer else { return }
    (next.expectedChunks, next.idleTicks) = (configuration.limits.snapshotChunksInFlight, 0)
    transfer = next
    let frame = PeerFrame.fetch(
      snapshot: next.manifest?.snapshot.last.index ?? next.offered.last.index,
      file: next.missing.first.map { Bytes($0.fileName) } ?? Bytes(),
      offset: UInt64(next.buffer.count))
    output.send(frame, to: next.source)
  }

  /// Returns the current file's content if this chunk completes it. Pass that to `addReceivedFile`.
  mutating func receive(
    _ chunk: SnapshotChunk, from peer: NodeID, into output: inout MemberStepOutput
  )
    -> Bytes?
  {
    // Take the transfer, so that its buffer is not copied for each chunk.
    guard transfer?.source == peer, transfer?.expects(chunk) == true, var next = transfer.take()
    else { return nil }
    if chunk.offset == 0 { next.buffer = ByteBuffer(capacity: Int(min(chunk.total, 32 << 20))) }
    next.buffer.write(chunk.bytes)
    next.idleTicks = 0
    next.expectedChunks -= 1
    let file = UInt64(next.buffer.count) == chunk.total ? next.buffer.take() : nil
    transfer = next
    if file == nil, next.expectedChunks <= 0 { fetchNextSnapshotChunks(&output) }
    return file
  }

  /// Adds a complete file, and fetches the next one. Returns false if the manifest cannot be
  /// decoded, which means that it is from another release, since its checksum was verified.
  mutating func addReceivedFile(
    _ file: Bytes, reusing keySpace: borrowing KeySpace, checkpoint: inout Checkpointer,
    into output: inout MemberStepOutput
  ) -> Bool {
    if manifest == nil {
      guard let (manifest, segments) = Self.decodeManifest(file) else { return false }
      transfer?.manifest = manifest
      for id in segments where collected[id] == nil {
        // Retain a local segment now, because a compaction may rewrite it during the transfer.
        if checkpoint.files.contains(id), let bytes = keySpace.copyOfSegment(id) {
          collected[id] = keySpace.mappedFile(of: id).map { .mapped($0) } ?? .bytes(bytes)
        } else {
          transfer?.missing.append(id)
        }
      }
    } else if let id = transfer?.missing.first, CRC32C.checksum(file) == id.checksum {
      // A segment that fails its checksum is fetched again.
      _ = transfer?.missing.popFirst()
      collected[id] = .bytes(file)
      writing.append(id)
      output.submit(Array(checkpoint.addFile(file, as: id).joined()), .snapshotSegment)
    }
    if transfer?.hasAllFiles == false { fetchNextSnapshotChunks(&output) }
    return true
  }

  static func decodeManifest(
    _ bytes: Bytes
  ) -> (manifest: CheckpointManifest, segments: [SegmentID])? {
    guard let manifest = try? CheckpointManifest(decoding: bytes) else { return nil }
    return try? (manifest, KeySpaceRestorer.segments(of: manifest.state))
  }

  mutating func handleSegmentWritten(into output: inout MemberStepOutput) {
    let wasPaused = writing.count == Self.writingMax
    // Encrypted files cannot be memory-mapped.
    if let id = writing.popFirst(), configuration.encryption.current == nil {
      output.report(.segmentReceived(id, CheckpointManifest.segmentFilePath(id)))
    }
    if wasPaused, transfer?.hasAllFiles == false { fetchNextSnapshotChunks(&output) }
  }

  // MARK: - Installing

  mutating func mapSegment(_ id: SegmentID, to file: any MappedFile) {
    if collected[id] != nil { collected[id] = .mapped(file) }
  }

  func isMapped(_ id: SegmentID) -> Bool {
    if case .mapped? = collected[id] { true } else { false }
  }

  mutating func releaseSegmentsIfIdle() { if transfer == nil { collected.removeAll() } }

  mutating func beginInstalling() { isInstalling = true }

  /// Builds the key space of a manifest from the collected segments.
  mutating func restoreKeySpace(
    _ manifest: CheckpointManifest, replacing keySpace: borrowing KeySpace
  )
    throws(KVFormatError) -> KeySpace
  {
    var restoration = try KeySpaceRestorer(
      manifest: manifest.state, configuration: configuration.keySpace)
    restoration.shareDamageReports(with: keySpace)
    while let id = restoration.next {
      switch collected[id] {
      case .bytes(let bytes): try restoration.addSegment(bytes)
      case .mapped(let file): try restoration.addSegment(mapped: file)
      case nil: throw .wrongSegment(id)
      }
      // Release the received segment, because the new key space now has its own copy or mapping.
      collected[id] = nil
    }
    return try restoration.buildKeySpace()
  }
}
