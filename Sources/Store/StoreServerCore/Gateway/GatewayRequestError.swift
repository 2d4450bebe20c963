public import EtcdAPI

/// The reason why a request body is not a valid JSON form of its message, and the position.
public struct GatewayRequestError: Error, Equatable, Sendable {
  public enum Reason: Equatable, Sendable {
    case unexpectedEnd
    /// The JSON syntax or the field's type requires something else, such as "an object".
    case expected(String)
    case invalidString
    case invalidBase64
    case integerOutOfRange
    case unknownEnumValue(allowed: [String])
    case duplicateField
    case secondOneofField
    case tooDeep(limit: Int)
    case tooManyMessages(limit: Int)
  }

  public let reason: Reason
  /// The number of bytes of the body that were read.
  public let offset: Int
  public var field: String?

  /// The status for the client. It contains no value from the request, which may be a password.
  public var status: EtcdStatus {
    let location = field.map { " in field \"\($0)\"" } ?? ""
    return EtcdStatus(
      code: 3, text: "invalid JSON request at byte \(offset)\(location): \(problem)")
  }

  private var problem: String {
    switch reason {
    case .unexpectedEnd: "unexpected end of input"
    case .expected(let description): "expected \(description)"
    case .invalidString: "the string has a control character, a bad escape or invalid UTF-8"
    case .invalidBase64: "expected base64; keys and values must be base64-encoded"
    case .integerOutOfRange: "the integer is out of range"
    case .unknownEnumValue(let allowed): "expected one of \(allowed.joined(separator: ", "))"
    case .duplicateField: "the field is set twice"
    case .secondOneofField: "a mutually exclusive field (of the same protobuf oneof) is already set"
    case .tooDeep(let limit): "nested deeper than \(limit) levels"
    case .tooManyMessages(let limit): "more than \(limit) messages in one request"
    }
  }
}
