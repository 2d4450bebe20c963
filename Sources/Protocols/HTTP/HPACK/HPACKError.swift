/// An error in decoding a header block (RFC 7541).
public enum HPACKError: Error, Equatable, Sendable {
  /// The block ends inside a representation.
  case truncated
  /// An integer exceeds 2^32-1 or has too many octets (§5.1).
  case integerTooLarge
  /// Index 0, or one beyond both tables (§2.3.3).
  case badIndex(UInt32)
  /// A Huffman-coded string with EOS inside or wrong padding (§5.2).
  case badHuffman
  /// A table size update exceeds the advertised limit or is not at the start of the block (§4.2,
  /// §6.3).
  case badTableSize(UInt32)
  /// The header list is several times larger than the limit, so decoding is aborted.
  case listTooLarge
}

extension HPACKError: CustomStringConvertible {
  public var description: String {
    switch self {
    case .truncated: "the header block is truncated"
    case .integerTooLarge: "an integer in the header block is too large"
    case .badIndex(let index): "header table index \(index) does not exist"
    case .badHuffman: "a header has an invalid Huffman encoding"
    case .badTableSize(let size): "invalid update of the header table size to \(size)"
    case .listTooLarge: "the headers exceed the size limit"
    }
  }
}
