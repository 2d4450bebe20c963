public import Base
import KVStore
import Raft
import WAL

/// Repairs a damaged checkpoint with files from a peer, while the member is stopped.
///
///     fetch a peer's manifest --> fetch the missing segments --> write the manifest
///          ^-- next peer <-- unusable, or timed out --'
///
/// A checkpoint holds only committed state. The log and the vote are not changed, so the member
/// keeps its ID, and the repair needs neither a leader nor a quorum. Disk access blocks.
public struct CheckpointRepair {
  public private(set) var isFinished = false
  public var source: NodeID { peers[attempts % peers.count] }

  private let configuration: MemberConfiguration
  private let disk: any Disk
  private let loader: StateLoader
  private let peers: [NodeID]
  /// The local checkpoint, or nil if its manifest is damaged.
  private var local: CheckpointFiles?
  /// Segments whose files on this disk have been verified.
  private var intact: Set<SegmentID> = []
  private var transfer = Download()
  private var attempts = 0
  /// The peers whose checkpoints were too old. They are asked to write new ones.
  private var outdated: Set<NodeID> = []
  private var effects: [MemberEffect] = []

  private struct CheckpointFiles {
    let manifest: CheckpointManifest
    let segments: [SegmentID]
  }

  private struct Download {
    /// The manifest to install; nil while the peer's manifest is being fetched.
    var target: CheckpointManifest?
    var sourceIndex = LogIndex.zero
    /// The segments to fetch. The last one is being fetched.
    var missing: [SegmentID] = []
    var buffer = ByteBuffer()
    var expectedChunks = 0
    var idleTicks = 0

    var file: Bytes { missing.last.map { Bytes($0.fileName) } ?? Bytes() }
  }

  /// Verifies the local files. `peers` must not be empty.
  public init(_ configuration: MemberConfiguration, peers: [NodeID], disk: any Disk) {
    precondition(!peers.isEmpty, "a repair needs a peer")
    var loader = StateLoader(configuration, disk)
    (self.configuration, self.peers, self.disk, self.loader) = (configuration, peers, disk, loader)
    local = (try? loader.loadManifest()).flatMap {
      try? CheckpointFiles(manifest: $0, segments: KeySpaceRestorer.segments(of: $0.state))
    }
    _ = missingSegments(of: local?.segments ?? [])
  }

  /// Handles a tick, a new connection or a frame, and returns `.send` effects.
  public mutating func step(_ event: MemberEvent) throws(MemberError) -> [MemberEffect] {
    effects = []
    guard !isFinished else { return [] }
    if case .tick = event {
      transfer.idleTicks += 1
      if transfer.idleTicks >= configuration.electionTicks * (transfer.target == nil ? 1 : 3) {
        (attempts, transfer) = (attempts + 1, Download())
        requestNextChunks()
      }
    } else if case .connected(let peer) = event {
      send(.damaged, to: peer)
      if peer == source { requestNextChunks() }
    } else if case .received(let bytes, let peer) = event {
      try receive(bytes, from: peer)
    }
    return effects
  }

  private mutating func send(_ frame: PeerFrame, to peer: NodeID) {
    effects.append(.send([frame.encoded()], to: peer))
  }

  private mutating func requestNextChunks() {
    transfer.expectedChunks = configuration.limits.snapshotChunksInFlight
    let index = outdated.remove(source) == nil ? transfer.sourceIndex : LogIndex(.max)
    send(
      .fetch(snapshot: index, file: transfer.file, offset: UInt64(transfer.buffer.count)),
      to: source)
  }

  private mutating func receive(_ bytes: Bytes, from peer: NodeID) throws(MemberError) {
    guard let frame = try? PeerFrame(decoding: bytes) else { return }
    if case .fetch(_, let file, let offset) = frame {
      return sendFileChunks(file, from: offset, to: peer)
    }
    guard peer == source else { return }
    if case .snapshotExpired = frame {
      transfer = Download()
      return requestNextChunks()
    }
    guard case .chunk(_, let file, let offset, let total, let chunk) = frame, file == transfer.file,
      offset == transfer.buffer.count, total <= SnapshotReceiver.manifestBytesMax
    else { return }
    transfer.buffer.write(chunk)
    (transfer.idleTicks, transfer.expectedChunks) = (0, transfer.expectedChunks - 1)
    if transfer.buffer.count >= total {
      try handleReceived(file: transfer.buffer.take())
    } else if transfer.expectedChunks <= 0 {
      requestNextChunks()
    }
  }

  /// Serves intact files, so that members with damage in different files repair each other.
  private mutating func sendFileChunks(_ file: Bytes, from offset: UInt64, to peer: NodeID) {
    guard let local else { return }
    let id = local.segments.first { Bytes($0.fileName) == file }
    guard let content = file.isEmpty ? local.manifest.encoded() : id.flatMap(loader.readSegment)
    else { return }
    let index = local.manifest.snapshot.last.index
    for frame in configuration.limits.snapshotChunkFrames(
      of: content, named: file, from: offset, in: index)
    {
      send(frame, to: peer)
    }
  }

  /// An unusable file is dropped, and the timeout then selects the next peer.
  private mutating func handleReceived(file bytes: Bytes) throws(MemberError) {
    try loader.perform([.makeDirectory(MemberDirectory.checkpoints)])
    if let id = transfer.missing.last {
      guard id.matches(bytes) else { return }
      try loader.replaceSegment(id, with: bytes)
      intact.insert(transfer.missing.removeLast())
    } else if let (manifest, segments) = SnapshotReceiver.decodeManifest(bytes) {
      guard
        let target = try checkpointToInstall(
          for: CheckpointFiles(manifest: manifest, segments: segments))
      else {
        outdated.insert(source)
        return
      }
      transfer = Download(
        target: target.manifest, sourceIndex: manifest.snapshot.last.index,
        missing: missingSegments(of: target.segments))
    }
    guard var manifest = transfer.target else { return }
    guard transfer.missing.isEmpty else { return requestNextChunks() }
    manifest.durableFloor = local?.manifest.durableFloor ?? .zero
    try loader.perform([.syncDirectory(nil)] + configuration.writeOperations(manifest))
    isFinished = true
  }

  /// Chooses the local checkpoint if the peer has all of its missing segments. Otherwise it chooses
  /// the peer's checkpoint, unless that would lose entries.
  private func checkpointToInstall(for remote: CheckpointFiles) throws(MemberError)
    -> CheckpointFiles?
  {
    if let local, intact.union(remote.segments).isSuperset(of: local.segments) { return local }
    let last = remote.manifest.snapshot.last
    guard last.index > .zero else { return nil }
    let log = WALInspectionResult(
      configuration.wal, on: disk, checkpoint: last, durableFloor: .zero)
    switch log.error {
    case nil: break
    case .corrupt(_, _, .gap)?, .corrupt(_, _, .missingSegment)?: return nil
    case let error?: throw .log(error)
    }
    guard let localLast = local?.manifest.snapshot.last, localLast.index > last.index else {
      return remote
    }
    return log.entries.contains { $0.id == localLast } ? remote : nil
  }

  private mutating func missingSegments(of segments: [SegmentID]) -> [SegmentID] {
    for id in segments where !intact.contains(id) && loader.readSegment(id) != nil {
      intact.insert(id)
    }
    return segments.filter { !intact.contains($0) }
  }
}
