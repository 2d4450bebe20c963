public import Base
public import Raft

/// The last disk watermark that each peer has reported.
///
/// The file `promises` is little-endian: magic `KEELPRM\n`, version u32, CRC-32C u32 of the rest, a
/// count (u8), and for each peer its ID, incarnation, term and index (u64 each). It is written in
/// place, and trailing bytes are ignored. An unreadable file counts as empty, which only disables
/// rollback detection until the peers report again.
public struct PeerWatermarks {
  private var watermarks: [NodeID: DiskWatermark] = [:]
  private var hasFile = false
  /// Whether there are changes that are not in the file yet.
  private(set) var isChanged = false

  static let file: FilePath = "promises"
  private static let header = ChecksumHeader(magic: "KEELPRM\n", version: 1)

  /// Reads the watermarks from the file, with blocking I/O.
  public init(on disk: any Disk) {
    do {
      let bytes = try disk.read(Self.file, offset: 0, count: 16 << 10)
      hasFile = true
      var reader = ByteReader(bytes)
      guard try reader.readBytes(Self.header.magic.count) == Self.header.magic,
        try reader.readInteger(littleEndian: UInt32.self) == Self.header.version
      else { return }
      let checksum = try reader.readInteger(littleEndian: UInt32.self)
      var found: [NodeID: DiskWatermark] = [:]
      for _ in 0..<(try reader.readUInt8()) {
        let peer = NodeID(try reader.readInteger(littleEndian: UInt64.self))
        found[peer] = try DiskWatermark(from: &reader)
      }
      if CRC32C.checksum(bytes[16..<reader.offset]) == checksum { watermarks = found }
    } catch {
      return
    }
  }

  subscript(peer: NodeID) -> DiskWatermark? { watermarks[peer] }

  /// Returns the log index of a peer's watermark, or zero if it has none.
  public func watermarkIndex(of peer: NodeID) -> LogIndex {
    watermarks[peer]?.position.index ?? .zero
  }

  /// Records a peer's watermark, unless the peer started with a disk that is behind its previous
  /// watermark.
  mutating func record(
    _ watermark: DiskWatermark, of peer: NodeID, startedAt startup: DiskWatermark
  ) {
    guard watermarks[peer] != watermark, watermarks[peer]?.isViolated(by: startup) != true else {
      return
    }
    watermarks[peer] = watermark
    isChanged = true
  }

  /// Drops the watermarks of former members, and returns the operations that persist the rest.
  mutating func persistOperations(keeping members: [NodeID]) -> [DiskOperation] {
    watermarks = watermarks.filter { members.contains($0.key) }
    let sorted = watermarks.sorted { $0.key < $1.key }.prefix(MembershipValidator.membersMax)
    let bytes = Self.header.encode { buffer in
      buffer.write(UInt8(sorted.count))
      for (peer, watermark) in sorted {
        buffer.write(littleEndian: peer.value)
        watermark.encode(into: &buffer)
      }
    }
    let creation: [DiskOperation] =
      hasFile ? [] : [.create(Self.file, size: 0), .syncDirectory(nil)]
    (hasFile, isChanged) = (true, false)
    return creation + [.write(Self.file, offset: 0, bytes), .sync(Self.file)]
  }
}
