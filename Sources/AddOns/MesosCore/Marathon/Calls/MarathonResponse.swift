public import Base
public import HTTP
import JSON
public import KubeClientCore

/// The response to a request, and the writes that must succeed before it is sent.
public struct MarathonResponse: Sendable {
  /// The writes to send as dry runs first, so that an app whose objects would be rejected is never
  /// stored.
  public internal(set) var dryRuns: [APIWrite] = []
  public internal(set) var writes: [APIWrite] = []
  public internal(set) var status: StatusCode
  public internal(set) var fields: HeaderFields = ["content-type": "application/json"]
  var json: JSONValue

  init(_ json: JSONValue, status: StatusCode = .ok, writes: [APIWrite] = []) {
    self.json = json
    self.status = status
    self.writes = writes
  }

  public init(_ status: StatusCode, message: String) {
    self.init(["message": .string(message)], status: status)
  }

  /// Creates the response for a failed dry run or write.
  public init(failure: APIFailure) {
    guard [400, 403, 413, 422].contains(failure.status) else {
      self.init(.serviceUnavailable, message: "\(failure); try again")
      return
    }
    self.init(.unprocessableContent, message: "The cluster rejected this change: \(failure)")
  }

  public var body: Bytes { json.isNull ? Bytes() : Bytes(json.canonical.text() + "\n") }
}
