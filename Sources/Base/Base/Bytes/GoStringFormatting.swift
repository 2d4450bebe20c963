/// Formats strings as Go's fmt and strconv packages do, which users know from the messages of etcd
/// and Kubernetes.
public enum GoStringFormatting {
  /// Returns the text as `%q` prints it: in double quotes, with escapes for non-printable
  /// characters, and with `\xNN` for bytes that are not valid UTF-8.
  @inline(never)
  public static func quoted(_ bytes: Bytes) -> String {
    var text = "\""
    var rest = bytes.array[...]
    while let byte = rest.first {
      if byte < 0x80 {
        text += escaped(Unicode.Scalar(byte))
        rest = rest.dropFirst()
      } else if let scalar = leadingScalar(rest) {
        text += escaped(scalar)
        rest = rest.dropFirst(String(scalar).utf8.count)
      } else {
        text += "\\x" + Hex.encode(Bytes([byte]))
        rest = rest.dropFirst()
      }
    }
    return text + "\""
  }

  @inline(never)
  public static func quoted(_ text: String) -> String { quoted(Bytes(text)) }

  /// Returns the first scalar, or nil if the bytes are not valid UTF-8.
  private static func leadingScalar(_ bytes: ArraySlice<UInt8>) -> Unicode.Scalar? {
    for length in 2...4 where bytes.count >= length {
      if let text = String(validating: bytes.prefix(length), as: UTF8.self) {
        return text.unicodeScalars.first
      }
    }
    return nil
  }

  private static func escaped(_ scalar: Unicode.Scalar) -> String {
    switch scalar {
    case "\"": return "\\\""
    case "\\": return "\\\\"
    case "\u{7}": return "\\a"
    case "\u{8}": return "\\b"
    case "\u{C}": return "\\f"
    case "\n": return "\\n"
    case "\r": return "\\r"
    case "\t": return "\\t"
    case "\u{B}": return "\\v"
    default: break
    }
    if isPrintable(scalar) { return String(scalar) }
    let digits = String(scalar.value, radix: 16)
    let (prefix, width) =
      scalar.value < 0x80 ? ("\\x", 2) : scalar.value < 0x10000 ? ("\\u", 4) : ("\\U", 8)
    return prefix + String(repeating: "0", count: width - digits.count) + digits
  }

  /// Returns whether the scalar is a letter, mark, number, punctuation, symbol or the ASCII space,
  /// as `unicode.IsPrint` does.
  public static func isPrintable(_ scalar: Unicode.Scalar) -> Bool {
    switch scalar.properties.generalCategory {
    case .control, .format, .surrogate, .privateUse, .unassigned, .lineSeparator,
      .paragraphSeparator:
      false
    case .spaceSeparator: scalar == " "
    default: true
    }
  }
}
