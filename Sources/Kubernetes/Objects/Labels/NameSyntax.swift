import Base

/// Validates names, labels and ports. The functions return Kubernetes' error messages, or an empty
/// list for valid input (apimachinery util/validation).
public enum NameSyntax {
  public static let subdomain = """
    a lowercase RFC 1123 subdomain must consist of lower case alphanumeric characters, '-' or '.', \
    and must start and end with an alphanumeric character (e.g. 'example.com', regex used for \
    validation is '[a-z0-9]([-a-z0-9]*[a-z0-9])?(\\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*')
    """
  public static let label = """
    a lowercase RFC 1123 label must consist of lower case alphanumeric characters or '-', and must \
    start and end with an alphanumeric character (e.g. 'my-name',  or '123-abc', regex used for \
    validation is '[a-z0-9]([-a-z0-9]*[a-z0-9])?')
    """
  private static let qualified = """
    must consist of alphanumeric characters, '-', '_' or '.', and must start and end with an \
    alphanumeric character (e.g. 'MyName',  or 'my.name',  or '123-abc', regex used for validation \
    is '([A-Za-z0-9][-A-Za-z0-9_.]*)?[A-Za-z0-9]')
    """
  public static let labelValue = """
    a valid label must be an empty string or consist of alphanumeric characters, '-', '_' or '.', \
    and must start and end with an alphanumeric character (e.g. 'MyValue',  or 'my_value',  or \
    '12345', regex used for validation is '(([A-Za-z0-9][-A-Za-z0-9_.]*)?[A-Za-z0-9])?')
    """
  public static let percent = """
    a valid percent string must be a numeric string followed by an ending '%' (e.g. '1%',  or \
    '93%', regex used for validation is '[0-9]+%')
    """
  private static let configKey = """
    a valid config key must consist of alphanumeric characters, '-', '_' or '.' (e.g. 'key.name', \
     or 'KEY_NAME',  or 'key-name', regex used for validation is '[-._a-zA-Z0-9]+')
    """

  public static func tooLongMessage(_ count: Int) -> String {
    "must be no more than \(count) characters"
  }

  static func lengthErrors(_ text: String, max: Int) -> [String] {
    text.utf8.count > max ? [tooLongMessage(max)] : []
  }

  // MARK: - Names

  public static func validateSubdomain(_ text: String) -> [String] {
    var errors = lengthErrors(text, max: 253)
    if !isSubdomain(text) { errors.append(subdomain) }
    return errors
  }

  public static func validateDNSLabel(_ text: String) -> [String] {
    var errors = lengthErrors(text, max: 63)
    if !isDNSLabel(text.utf8[...]) {
      errors.append(isSubdomain(text) ? "must not contain dots" : label)
    }
    return errors
  }

  /// Validates the key of a label, an annotation or a resource.
  public static func validateQualifiedName(_ text: String) -> [String] {
    isQualifiedName(text) ? [] : qualifiedNameErrors(text)
  }

  static func qualifiedNameErrors(_ text: String) -> [String] {
    let parts = text.utf8.split(separator: UInt8(ascii: "/"), omittingEmptySubsequences: false)
    guard parts.count <= 2, let name = parts.last else {
      return [
        "a qualified name \(qualified) with an optional DNS subdomain prefix and '/' "
          + "(e.g. 'example.com/MyName')"
      ]
    }
    var errors: [String] = []
    if parts.count == 2 {
      if parts[0].isEmpty { errors.append("prefix part must be non-empty") }
      let prefix = String(parts[0]) ?? ""
      if !parts[0].isEmpty { errors += validateSubdomain(prefix).map { "prefix part \($0)" } }
    }
    if name.isEmpty { errors.append("name part must be non-empty") }
    if name.count > 63 { errors.append("name part \(tooLongMessage(63))") }
    if !isQualifiedNamePart(name) { errors.append("name part \(qualified)") }
    return errors
  }

  public static func validateLabelValue(_ text: String) -> [String] {
    var errors = lengthErrors(text, max: 63)
    if !text.isEmpty, !isQualifiedNamePart(text.utf8[...]) { errors.append(labelValue) }
    return errors
  }

  /// Validates a port name (RFC 6335 section 5.1).
  public static func validatePortName(_ text: String) -> [String] {
    let bytes = text.utf8
    var errors = lengthErrors(text, max: 15)
    if !bytes.allSatisfy({ $0.isLowerOrDigit || $0 == dash }) || bytes.isEmpty {
      errors.append("must contain only alpha-numeric characters (a-z, 0-9), and hyphens (-)")
    }
    if !bytes.contains(where: { (UInt8(ascii: "a")...UInt8(ascii: "z")).contains($0) }) {
      errors.append("must contain at least one letter (a-z)")
    }
    if zip(bytes, bytes.dropFirst()).contains(where: { $0 == dash && $1 == dash }) {
      errors.append("must not contain consecutive hyphens")
    }
    if bytes.first == dash || bytes.last == dash {
      errors.append("must not begin or end with a hyphen")
    }
    return errors
  }

  public static func validatePortNumber(_ number: Int64) -> [String] {
    (1...65535).contains(number) ? [] : ["must be between 1 and 65535, inclusive"]
  }

  public static func validateEnvironmentName(_ text: String) -> [String] {
    let isValid =
      !text.isEmpty
      && text.utf8.allSatisfy { (0x20...0x7E).contains($0) && $0 != UInt8(ascii: "=") }
    return isValid
      ? []
      : [
        "a valid environment variable name must consist only of printable ASCII characters other "
          + "than '='"
      ]
  }

  /// Validates a key of a ConfigMap or a Secret.
  public static func validateConfigKey(_ text: String) -> [String] {
    var errors = lengthErrors(text, max: 253)
    let isValid =
      !text.isEmpty && text.utf8.allSatisfy { $0.isLetterOrDigit || isInnerPunctuation($0) }
    if !isValid { errors.append(configKey) }
    switch text {
    case ".", "..": errors.append("must not be '\(text)'")
    case let text where text.hasPrefix(bytes: ".."): errors.append("must not start with '..'")
    default: break
    }
    return errors
  }

  public static func isPercent(_ text: String) -> Bool {
    text.utf8.count > 1 && text.utf8.last == UInt8(ascii: "%")
      && text.utf8.dropLast().allSatisfy(\.isDigit)
  }

  // MARK: - Characters

  private static let dash = UInt8(ascii: "-")

  public static func isSubdomain(_ text: String) -> Bool {
    let utf8 = text.utf8
    return isSubdomain(bytes: utf8.span)
  }

  private static func isSubdomain(bytes: Span<UInt8>) -> Bool {
    let dot = UInt8(ascii: ".")
    var previous = dot
    for index in bytes.indices {
      let byte = bytes[index]
      guard
        byte.isLowerOrDigit || byte == dash && previous != dot
          || byte == dot && previous.isLowerOrDigit
      else { return false }
      previous = byte
    }
    return previous.isLowerOrDigit
  }

  /// Returns whether the text is a valid key of a label, an annotation or a resource.
  public static func isQualifiedName(_ text: String) -> Bool {
    let utf8 = text.utf8
    let bytes = utf8.span
    var start = bytes.count
    while start > 0 {
      let byte = bytes[start - 1]
      if byte == UInt8(ascii: "/") { break }
      guard byte.isLetterOrDigit || isInnerPunctuation(byte) else { return false }
      start -= 1
    }
    guard (1...63).contains(bytes.count - start), start <= 254, bytes[start].isLetterOrDigit,
      bytes[bytes.count - 1].isLetterOrDigit
    else { return false }
    if start == 0 { return true }
    return isSubdomain(bytes: bytes.extracting(first: start - 1))
  }

  public static func isDNSLabel(_ bytes: Substring.UTF8View) -> Bool {
    guard let first = bytes.first, let last = bytes.last else { return false }
    return first.isLowerOrDigit && last.isLowerOrDigit
      && bytes.allSatisfy { $0.isLowerOrDigit || $0 == dash }
  }

  static func isQualifiedNamePart(_ bytes: Substring.UTF8View) -> Bool {
    guard let first = bytes.first, let last = bytes.last else { return false }
    return first.isLetterOrDigit && last.isLetterOrDigit
      && bytes.allSatisfy { $0.isLetterOrDigit || isInnerPunctuation($0) }
  }

  private static func isInnerPunctuation(_ byte: UInt8) -> Bool {
    byte == dash || byte == UInt8(ascii: "_") || byte == UInt8(ascii: ".")
  }
}
