public import Base
public import HTTP
public import JSON
public import Transport

/// A request that an `AddOnServer` has authorized. Respond to it on the loop's thread.
///
/// Anything that is sent after the client has disconnected is dropped.
public final class AddOnRequest {
  public let request: HTTPRequest
  /// The authenticated user's name. It is empty if the request needed no permissions.
  public internal(set) var user = ""
  /// Called if the client disconnects, falls behind or loses its permissions before the response is
  /// complete.
  public var onClose: (() -> Void)?
  let stream: HTTPStreamID
  private unowned let owner: AddOnServer

  /// A stream is aborted if its client falls further behind than this.
  private static let unsentBytesMax = 8 << 20

  init(_ request: HTTPRequest, on stream: HTTPStreamID, owner: AddOnServer) {
    self.request = request
    self.stream = stream
    self.owner = owner
  }

  public func respond(_ status: StatusCode, _ fields: HeaderFields = [:], body: Bytes = Bytes()) {
    owner.removeRequest(stream)
    owner.server?.respond(status, fields, body: body, on: stream)
  }

  public func respond(_ status: StatusCode, _ fields: HeaderFields = [:], json: JSONValue) {
    var fields = fields
    fields.append("content-type", "application/json")
    respond(status, fields, body: Bytes(json.text()))
  }

  /// Starts a response with status 200. Write its body with `send` and `endResponse`.
  public func startStream(_ fields: HeaderFields) {
    owner.server?.sendHead(.ok, fields, on: stream)
    owner.scheduleReauthorization(stream)
  }

  public func send(_ bytes: Bytes) {
    guard let server = owner.server, server.pendingBytes(stream) <= Self.unsentBytesMax else {
      return owner.abort(stream)
    }
    server.sendBody(bytes, isLast: false, on: stream)
  }

  public func endResponse() {
    owner.removeRequest(stream)
    owner.server?.sendBody(Bytes(), isLast: true, on: stream)
  }
}
