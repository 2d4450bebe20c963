public import Base

/// Compresses one stream (RFC 1951) part by part. It keeps 32 KiB between the parts.
public struct Deflater: Sendable {
  /// Empty once it is written.
  private var header: [UInt8]
  /// The latest input, which matches may refer to.
  private var window: [UInt8]
  private var checksum: StreamChecksum
  private var hasEnded = false

  public init(_ framing: DeflateFraming) {
    header = framing.header
    window = Array(framing.dictionary.suffix(BlockFormat.windowBytes))
    checksum = StreamChecksum(framing)
  }

  /// Compresses the next part. A reader who has all output so far can restore all input so far, as
  /// with zlib's `Z_SYNC_FLUSH`.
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
    // An empty stored block ends at a border between bytes, so no bit stays behind.
    DeflateBlock.writeStored([], isLast: isLast, to: &output)
    if isLast { output.write(bytes: checksum.trailer[...]) }
    window = Array(bytes.suffix(BlockFormat.windowBytes))
    return Bytes(output.bytes)
  }
}
