public import Base

/// Compresses a stream incrementally (RFC 1951). Retains 32 KiB of input between calls.
public struct Deflater: Sendable {
  /// The header, or empty after it has been written.
  private var header: [UInt8]
  /// The most recent input, which matches may reference.
  private var window: [UInt8]
  private var checksum: StreamChecksum
  private var hasEnded = false

  public init(_ framing: DeflateFraming) {
    header = framing.header
    window = Array(framing.dictionary.suffix(BlockFormat.windowBytes))
    checksum = StreamChecksum(framing)
  }

  /// Compresses the next part. The output so far is enough to restore all input so far, as with
  /// zlib's `Z_SYNC_FLUSH`.
  public mutating func deflate(_ part: Bytes, isLast: Bool) -> Bytes {
    precondition(!hasEnded, "nothing follows a stream's last part")
    hasEnded = isLast
    let bytes = window + part.array
    checksum.add(bytes[window.count...])
    var output = DeflateBitWriter()
    output.write(bytes: header[...])
    header = []
    var finder = MatchFinder(bytes, knownCount: window.count)
    for start in stride(from: window.count, to: bytes.count, by: DeflateBlock.bytesMax) {
      let range = start..<min(start + DeflateBlock.bytesMax, bytes.count)
      DeflateBlock(bytes[range], tokens: finder.tokens(of: range)).write(to: &output)
    }
    // An empty stored block ends on a byte boundary, so no bits remain buffered.
    DeflateBlock.writeStored([], isLast: isLast, to: &output)
    if isLast { output.write(bytes: checksum.trailer[...]) }
    window = Array(bytes.suffix(BlockFormat.windowBytes))
    return Bytes(output.bytes)
  }
}
