public import Base

/// Converts losslessly between binary keys or values and command-line arguments. A byte that is not
/// valid UTF-8 is represented by the private-use scalar U+10FF00 plus the byte.
public enum ArgumentEncoding {
  private static let escapes: ClosedRange<UInt32> = 0x10FF80...0x10FFFF

  public static func encode(_ bytes: Bytes) -> String {
    if let text = bytes.utf8, !text.unicodeScalars.contains(where: { escapes ~= $0.value }) {
      return text
    }
    var text = String.UnicodeScalarView()
    var rest = bytes.array[...]
    while !rest.isEmpty {
      let (scalar, length) = firstScalar(rest)
      if let scalar, !(escapes ~= scalar.value) {
        text.append(scalar)
      } else {
        // Escape invalid bytes. A valid scalar in the `escapes` range is also escaped byte by byte,
        // so that it is not mistaken for an escape.
        for byte in rest.prefix(length) {
          if let escape = Unicode.Scalar(0x10FF00 + UInt32(byte)) { text.append(escape) }
        }
      }
      rest = rest.dropFirst(length)
    }
    return String(text)
  }

  public static func decode(_ text: String) -> Bytes {
    var bytes: [UInt8] = []
    for scalar in text.unicodeScalars {
      if escapes ~= scalar.value {
        bytes.append(UInt8(truncatingIfNeeded: scalar.value))
      } else {
        bytes += Array(UTF8.encode(scalar) ?? UTF8.encodedReplacementCharacter)
      }
    }
    return Bytes(bytes)
  }

  /// Returns the first scalar and its length, or nil and 1 if the bytes are not valid UTF-8.
  private static func firstScalar(_ bytes: ArraySlice<UInt8>) -> (Unicode.Scalar?, Int) {
    for length in 1...4 where bytes.count >= length {
      if let text = String(validating: bytes.prefix(length), as: UTF8.self) {
        return (text.unicodeScalars.first, length)
      }
    }
    return (nil, 1)
  }
}
