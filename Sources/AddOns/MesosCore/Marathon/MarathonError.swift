import HTTP
import JSON

/// An error response. The status and the body have Marathon's format.
struct MarathonError: Error {
  let status: StatusCode
  let body: JSONValue

  init(_ status: StatusCode, _ message: String, extraFields: JSONValue = [:]) {
    self.status = status
    body = extraFields.replacing(["message": .string(message)])
  }

  /// Creates an error for invalid fields, by path. The message repeats them, because many clients
  /// show only the message.
  init(invalid fields: [(path: String, reason: String)]) {
    let details = fields.map { field -> JSONValue in
      ["path": .string(field.path), "errors": [.string(field.reason)]]
    }
    let summary = fields.map { "\($0.path) \($0.reason)" }.joined(separator: "; ")
    self.init(
      .unprocessableContent, "Object is not valid: \(summary)",
      extraFields: ["details": .array(details)])
  }

  static func invalid(_ path: String, _ reason: String) -> MarathonError {
    MarathonError(invalid: [(path, reason)])
  }

  static func notFound(_ kind: String, _ id: some CustomStringConvertible, version: String? = nil)
    -> MarathonError
  {
    MarathonError(
      .notFound, "\(kind) '\(id)' does not exist" + (version.map { " in version \($0)" } ?? ""))
  }
}
