import Base

/// Validation of the names that specific kinds use.
extension NameSyntax {
  public static let label1035 = """
    a DNS-1035 label must consist of lower case alphanumeric characters or '-', start with an \
    alphabetic character, and end with an alphanumeric character (e.g. 'my-name',  or 'abc-123', \
    regex used for validation is '[a-z]([-a-z0-9]*[a-z0-9])?')
    """
  public static let wildcard = """
    a wildcard DNS-1123 subdomain must start with '*.', followed by a valid DNS subdomain, which \
    must consist of lower case alphanumeric characters, '-' or '.' and end with an alphanumeric \
    character (e.g. '*.example.com', regex used for validation is \
    '\\*\\.[a-z0-9]([-a-z0-9]*[a-z0-9])?(\\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*')
    """

  /// Validates a Service name, which must be a DNS label (IsDNS1035Label).
  public static func validateServiceName(_ text: String) -> [String] {
    var errors = lengthErrors(text, max: 63)
    let startsWithLetter = text.utf8.first.map { (0x61...0x7A).contains($0) } ?? false
    if !startsWithLetter || !isDNSLabel(text.utf8[...]) { errors.append(label1035) }
    return errors
  }

  /// Validates a DNS label (IsDNS1123Label), without a separate message for dots.
  public static func validateDNS1123Label(_ text: String) -> [String] {
    lengthErrors(text, max: 63) + (isDNSLabel(text.utf8[...]) ? [] : [label])
  }

  /// Validates a path segment (IsValidPathSegmentName), as used for the names of RBAC objects.
  public static func validatePathSegment(_ text: String) -> [String] {
    if text == "." || text == ".." { return ["may not be '\(text)'"] }
    return ["/", "%"].filter(text.contains(bytes:)).map { "may not contain '\($0)'" }
  }

  /// Validates a name such as `*.example.com` (IsWildcardDNS1123Subdomain).
  public static func validateWildcard(_ text: String) -> [String] {
    let isValid = text.hasPrefix("*.") && isSubdomain(String(text.dropFirst(2)))
    return lengthErrors(text, max: 253) + (isValid ? [] : [wildcard])
  }

  /// Validates a domain of at least three segments (IsFullyQualifiedName).
  public static func validateQualifiedDomain(_ text: String) -> [String] {
    let errors = validateSubdomain(text)
    guard errors.isEmpty else { return errors }
    let parts = text.utf8.count { $0 == UInt8(ascii: ".") } + 1
    return parts < 3 ? ["should be a domain with at least three segments separated by dots"] : []
  }

  /// Validates a path such as `acme.io/foo` (IsDomainPrefixedPath).
  public static func validateDomainPath(_ text: String) -> [String] {
    let parts = text.split(byte: "/", maxSplits: 1, omittingEmptySubsequences: false)
    guard parts.count == 2, !parts[0].isEmpty, !parts[1].isEmpty else {
      return ["must be a domain-prefixed path (such as \"acme.io/foo\")"]
    }
    var errors = validateSubdomain(String(parts[0])).map { "prefix part \($0)" }
    let isPath = parts[1].utf8.allSatisfy { (0x21...0x7E).contains($0) && $0 != 0x25 }
    if !isPath { errors.append("Invalid path (regex used for validation is '\(pathPattern)')") }
    return errors
  }

  private static let pathPattern = "[A-Za-z0-9/\\-._~%!$&'()*+,;=:]+"
}
