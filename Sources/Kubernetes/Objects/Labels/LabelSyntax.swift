import Base

/// Validates label keys and values (apimachinery util/validation).
public enum LabelSyntax {
  /// Returns whether the text is empty, or has at most 63 letters, digits, `-`, `_` and `.`, with a
  /// letter or digit at both ends.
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
    text.utf8.count <= 63 && NameSyntax.isQualifiedNamePart(text.utf8[...])
  }

  /// Returns whether the text is a lowercase DNS subdomain (RFC 1123 section 2.1).
  public static func isSubdomain(_ text: String) -> Bool {
    text.utf8.count <= 253 && NameSyntax.isSubdomain(text)
  }
}
