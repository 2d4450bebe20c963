/// An error in decompressing a stream.
public enum InflateError: Error, Hashable, Sendable, CustomStringConvertible {
  case badHeader
  case dictionaryMismatch
  case badBlock
  case badCode
  case distanceTooFar
  case checksumMismatch
  case truncated
  case trailingBytes
  case outputTooLarge

  public var description: String {
    switch self {
    case .badHeader: "the compression header is invalid"
    case .dictionaryMismatch: "the compressed data requires a different dictionary"
    case .badBlock: "a compressed block has an invalid type or length"
    case .badCode: "a compressed block has an invalid Huffman code"
    case .distanceTooFar: "the compressed data refers to a position before its start"
    case .checksumMismatch: "the checksum does not match"
    case .truncated: "unexpected end of the stream"
    case .trailingBytes: "unexpected data after the end of the stream"
    case .outputTooLarge: "the decompressed data exceeds the size limit"
    }
  }
}
