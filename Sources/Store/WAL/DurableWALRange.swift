public import Base

/// The durable part of one log file, which can be verified while the log is being written.
public struct DurableWALRange: Hashable, Sendable {
  public let file: FilePath
  public let end: WALPosition
  let salt: UInt64

  private static let windowBytes = 512 << 10

  /// Whether all checksums match. `read` returns fewer bytes only at the end of the file.
  public func isIntact(read: (_ offset: UInt64, _ count: Int) throws -> Bytes) rethrows -> Bool {
    guard case .header(let first) = WALSegmentHeader.decode(try read(0, WALSegment.sectorBytes)),
      first.generation == end.generation, first.salt == salt
    else { return false }
    var (offset, chain, window) = (UInt64(WALSegment.sectorBytes), first.chain, Bytes())
    while offset < end.offset {
      if window.isEmpty { window = try read(offset, Self.windowBytes) }
      guard
        let header = WALBatchHeader.decode(window, at: 0, generation: end.generation, salt: salt),
        header.offset == offset, header.chain == chain
      else { return false }
      let size = WALSegment.roundedToSectors(WALBatchHeader.bytes + Int(header.bodyBytes))
      if window.count < size { window = try read(offset, max(size, Self.windowBytes)) }
      guard window.count >= size else { return false }
      var reader = ByteReader(window[WALBatchHeader.bytes..<size])
      for _ in 0..<header.records {
        guard let next = WALRecord.decode(from: &reader, generation: end.generation, chain: chain)
        else { return false }
        chain = next.chain
      }
      (offset, window) = (offset + UInt64(size), window.dropFirst(size))
    }
    return true
  }
}
