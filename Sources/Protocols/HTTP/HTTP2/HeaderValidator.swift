import Base

/// Validates the header sections of HTTP/2 messages (RFC 9113 §8.2.2, §8.3).
enum HeaderValidator {
  struct ValidationResult: Equatable {
    var isWellFormed: Bool
    var contentLength: UInt64?
    var isInformational = false

    static let malformed = ValidationResult(isWellFormed: false)
  }

  static func validateRequest(_ section: HPACKDecoder.HeaderSection) -> ValidationResult {
    guard section.isValid else { return .malformed }
    var pseudo = PseudoFields()
    guard let length = validateFields(section.fields, &pseudo) else { return .malformed }
    guard pseudo.status == nil, let method = pseudo.method else { return .malformed }
    if section.fields[method].value == connect {
      guard pseudo.authority != nil, pseudo.scheme == nil, pseudo.path == nil else {
        return .malformed
      }
    } else {
      guard let path = pseudo.path, pseudo.scheme != nil, !section.fields[path].value.isEmpty else {
        return .malformed
      }
    }
    return ValidationResult(isWellFormed: true, contentLength: length.value)
  }

  static func validateResponse(_ section: HPACKDecoder.HeaderSection) -> ValidationResult {
    guard section.isValid else { return .malformed }
    var pseudo = PseudoFields()
    guard let length = validateFields(section.fields, &pseudo) else { return .malformed }
    guard pseudo.method == nil, pseudo.scheme == nil, pseudo.path == nil, pseudo.authority == nil,
      let status = pseudo.status.map({ section.fields[$0].value }), status.count == 3,
      let code = parseDecimal(status), code >= 100
    else { return .malformed }
    return ValidationResult(
      isWellFormed: true, contentLength: length.value, isInformational: code < 200)
  }

  static func areValidTrailers(_ section: HPACKDecoder.HeaderSection) -> Bool {
    section.isValid
      && !section.fields.contains { $0.name[0] == UInt8(ascii: ":") || isConnectionSpecific($0) }
  }

  /// The position of each pseudo-header field in its section.
  private struct PseudoFields {
    var method: Int?
    var scheme: Int?
    var path: Int?
    var authority: Int?
    var status: Int?

    /// Records the position of a pseudo-header field. Returns false if it is unknown or repeated.
    mutating func record(_ name: Bytes, at position: Int) -> Bool {
      switch name.count {
      case 5 where name == FieldName.path: Self.setIfUnset(&path, position)
      case 7 where name == FieldName.method: Self.setIfUnset(&method, position)
      case 7 where name == FieldName.scheme: Self.setIfUnset(&scheme, position)
      case 7 where name == FieldName.status: Self.setIfUnset(&status, position)
      case 10 where name == FieldName.authority: Self.setIfUnset(&authority, position)
      default: false
      }
    }

    private static func setIfUnset(_ stored: inout Int?, _ position: Int) -> Bool {
      guard stored == nil else { return false }
      stored = position
      return true
    }
  }

  private struct ContentLength {
    var value: UInt64?
  }

  /// Checks that pseudo-header fields come first and are unique, and reads the content length.
  /// Returns nil on a violation.
  private static func validateFields(
    _ fields: HeaderFields, _ pseudo: inout PseudoFields
  ) -> ContentLength? {
    var length = ContentLength()
    var hasSeenRegularField = false
    for position in fields.indices {
      if fields[position].name[0] == UInt8(ascii: ":") {
        guard !hasSeenRegularField, pseudo.record(fields[position].name, at: position) else {
          return nil
        }
        continue
      }
      let field = fields[position]
      hasSeenRegularField = true
      if isConnectionSpecific(field) { return nil }
      if field.name.count == 14 && field.name == FieldName.contentLength {
        guard let value = parseDecimal(field.value), length.value == nil || length.value == value
        else { return nil }
        length.value = value
      }
    }
    return length
  }

  private static func isConnectionSpecific(_ field: HeaderField) -> Bool {
    switch field.name.count {
    case 2: field.name == FieldName.te && field.value != FieldName.trailers
    case 7: field.name == upgrade
    case 10: field.name == connection || field.name == keepAlive
    case 16: field.name == proxyConnection
    case 17: field.name == transferEncoding
    default: false
    }
  }

  private static let connect = Bytes("CONNECT")
  private static let upgrade = Bytes("upgrade")
  private static let connection = Bytes("connection")
  private static let keepAlive = Bytes("keep-alive")
  private static let proxyConnection = Bytes("proxy-connection")
  private static let transferEncoding = Bytes("transfer-encoding")
}
