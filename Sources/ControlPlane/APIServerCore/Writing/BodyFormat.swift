import Base
import HTTP

/// The type of a request's body, without its parameters (RFC 9110 §8.3.1).
enum BodyFormat: String, Hashable, Sendable {
  case json = "application/json"
  case yaml = "application/yaml"
  case protobuf = "application/vnd.kubernetes.protobuf"

  /// Returns the media type in lowercase and without parameters, or nil if the request has none.
  static func mediaType(in fields: HeaderFields) -> String? {
    guard let text = fields["content-type"]?.utf8 else { return nil }
    let name = text.prefix { $0 != ";" }.lowercased()
    let trimmed = name.drop { $0 == " " || $0 == "\t" }
    guard let last = trimmed.lastIndex(where: { $0 != " " && $0 != "\t" }) else { return nil }
    return String(trimmed[...last])
  }

  /// Parses the Content-Type of an object body. The default is JSON. Throws 415 for an unsupported
  /// type.
  init(of fields: HeaderFields) throws(APIStatus) {
    guard let name = Self.mediaType(in: fields) else {
      self = .json
      return
    }
    guard let type = BodyFormat(rawValue: name) else {
      throw Self.unsupportedMediaTypeError([Self.json, .yaml, .protobuf].map(\.rawValue))
    }
    self = type
  }

  static func unsupportedMediaTypeError(_ accepted: [String]) -> APIStatus {
    APIStatus(
      415, "UnsupportedMediaType",
      "the body of the request was in an unknown format - accepted media types include: "
        + accepted.joined(separator: ", "))
  }
}
