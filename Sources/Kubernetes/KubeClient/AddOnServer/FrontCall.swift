public import Base
public import HTTP
public import JSON
public import Transport

/// A request that has passed a `AddOnServer`, and the way to answer it on the loop's thread.
///
/// Anything that is sent after the client has left is dropped.
public final class FrontCall {
  public let request: HTTPRequest
  /// The token belongs to this user. The name is empty if the request needed no rights.
  public internal(set) var user = ""
  /// This runs if the client leaves, falls behind or loses its rights before the answer is whole.
  public var onClose: (() -> Void)?
  let stream: HTTPStreamID
  private unowned let door: AddOnServer

  /// The reader of a stream is cut off when it is further behind than this.
  private static let unsentBytesMax = 8 << 20

  init(_ request: HTTPRequest, on stream: HTTPStreamID, door: AddOnServer) {
    self.request = request
    self.stream = stream
    self.door = door
  }

  public func respond(_ status: StatusCode, _ fields: HeaderFields = [:], body: Bytes = Bytes()) {
    door.forget(stream)
    door.server?.respond(status, fields, body: body, on: stream)
  }

  public func respond(_ status: StatusCode, _ fields: HeaderFields = [:], json: JSONValue) {
    var fields = fields
    fields.append("content-type", "application/json")
    respond(status, fields, body: Bytes(json.text()))
  }

  /// Begins an answer of status 200, whose body follows by `send` and `end`.
  public func beginStream(_ fields: HeaderFields) {
    door.server?.sendHead(.ok, fields, on: stream)
    door.keepChecking(stream)
  }

  public func send(_ bytes: Bytes) {
    guard let server = door.server, server.pendingBytes(stream) <= Self.unsentBytesMax else {
      return door.cutOff(stream)
    }
    server.sendBody(bytes, isLast: false, on: stream)
  }

  public func end() {
    door.forget(stream)
    door.server?.sendBody(Bytes(), isLast: true, on: stream)
  }
}
