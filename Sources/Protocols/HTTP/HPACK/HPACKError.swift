/// Why a header block cannot be decoded (RFC 7541).
public enum HPACKError: Error, Equatable, Sendable {
  /// The block ends inside a representation.
  case truncated
  /// An integer beyond 2^32-1 or with needless octets (§5.1).
  case integerTooLarge
  /// Index 0, or one beyond both tables (§2.3.3).
  case badIndex(UInt32)
  /// A Huffman-coded string with EOS inside or wrong padding (§5.2).
  case badHuffman
  /// A table size update above what we announced, or not at the block's start (§4.2, §6.3).
  case badTableSize(UInt32)
  /// Several times as many octets as a list may have: decoding it to the end would be work for
  /// nothing.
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
