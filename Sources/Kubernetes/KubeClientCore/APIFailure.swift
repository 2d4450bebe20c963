public import Base
import JSON

/// A call of the Kubernetes API has not done what was asked.
public struct APIFailure: Error, Equatable, Sendable, CustomStringConvertible {
  /// This is the answer's HTTP status, or nil where there was no answer.
  public let status: Int?
  public let description: String

  /// Tells whether asking again would only get the same answer.
  public var isPermanent: Bool { [400, 401, 403, 404].contains(status) }

  public init(_ description: String, status: Int? = nil) {
    self.status = status
    self.description = description
  }

  /// Takes the message from the body's `Status`. A body that is none is quoted.
  public init(status: Int, body: Bytes) {
    let quoted = "the API server returned status \(status): \(body.prefix(200).text)"
    self.init((try? JSONValue(parsing: body))?["message"]?.string ?? quoted, status: status)
  }
}
