public import Base
import JSON

/// A failed call to the Kubernetes API.
public struct APIFailure: Error, Equatable, Sendable, CustomStringConvertible {
  public let status: Int?
  public let description: String

  /// Whether a retry would get the same response.
  public var isPermanent: Bool { [400, 401, 403, 404].contains(status) }

  public init(_ description: String, status: Int? = nil) {
    self.status = status
    self.description = description
  }

  /// Uses the message of the `Status` in the body. Any other body is quoted.
  public init(status: Int, body: Bytes) {
    let quoted = "the API server returned status \(status): \(body.prefix(200).text)"
    self.init((try? JSONValue(parsing: body))?["message"]?.string ?? quoted, status: status)
  }
}
