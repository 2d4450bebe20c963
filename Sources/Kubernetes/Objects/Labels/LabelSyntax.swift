import Base

/// Validates label keys and values (apimachinery util/validation).
public enum LabelSyntax {
  static let nameBytesMax = 63
  static let prefixBytesMax = 253

  /// At most 63 letters, digits, `-`, `_`, `.`, with a letter or digit at both ends; or empty.
  public static func isValidValue(_ text: String) -> Bool { text.isEmpty || isValidName(text) }

  /// Returns whether the text is a label name, with an optional DNS subdomain and slash as prefix.
  public static func isQualifiedName(_ text: String) -> Bool {
    let parts = text.split(byte: "/", omittingEmptySubsequences: false)
    switch parts.count {
    case 1: return isValidName(text)
    case 2: return isSubdomain(String(parts[0])) && isValidName(String(parts[1]))
    default: return false
    }
  }

  private static func isValidName(_ text: String) -> Bool {
    let bytes = Array(text.utf8)
    guard let first = bytes.first, let last = bytes.last else { return false }
    return bytes.count <= nameBytesMax && first.isLetterOrDigit && last.isLetterOrDigit
      && bytes.allSatisfy { $0.isLetterOrDigit || $0 == 0x2D || $0 == 0x2E || $0 == 0x5F }
  }

  /// RFC 1123 section 2.1, in lower case.
  public static func isSubdomain(_ text: String) -> Bool {
    text.utf8.count <= prefixBytesMax
      && text.utf8.split(separator: UInt8(ascii: "."), omittingEmptySubsequences: false)
        .allSatisfy { label in
          guard let first = label.first, let last = label.last else { return false }
          return first.isLowerOrDigit && last.isLowerOrDigit
            && label.allSatisfy { $0.isLowerOrDigit || $0 == UInt8(ascii: "-") }
        }
  }
}
