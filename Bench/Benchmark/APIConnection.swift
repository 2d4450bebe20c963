public import Base
public import Cryptography
public import EventLoop
import HTTP
public import JSON
public import Linux
import Transport

/// A client connection to the API server: HTTP/1.1 over TLS, with sequential requests.
public actor APIConnection: LoopActor {
  public nonisolated let loop: EventLoop
  private let exchange: Exchange

  public struct Response: Sendable {
    public let status: Int
    public let body: Bytes
  }

  public init(to address: SocketAddress, tls: TLSContext, loop: EventLoop) throws {
    self.loop = loop
    exchange = Exchange()
    exchange.channel = try Channel(
      to: address, serverName: "127.0.0.1", loop: loop,
      settings: ChannelSettings(tls: tls), delegate: exchange)
  }

  /// Sends a request and waits for the complete response.
  public func send(
    _ method: Bytes, _ target: String, _ type: Bytes = "application/json", body: Bytes = Bytes()
  ) async throws -> Response {
    writeRequest(method, target, type, body)
    return try await withCheckedThrowingContinuation { continuation in
      exchange.finish = { continuation.resume(with: $0) }
    }
  }

  /// Starts a watch, and calls `line` for each line of the response until the connection closes.
  public func watch(_ target: String, _ line: @escaping @Sendable (Bytes) -> Void) {
    exchange.line = line
    writeRequest("GET", target, "application/json", Bytes())
  }

  public func close() {
    exchange.channel?.abort()
    exchange.channel = nil
  }

  private func writeRequest(_ method: Bytes, _ target: String, _ type: Bytes, _ body: Bytes) {
    var fields: HeaderFields = ["host": "127.0.0.1", "accept": "application/json"]
    if !body.isEmpty {
      fields.append("content-type", type)
      fields.append("content-length", Bytes(String(body.count)))
    }
    var buffer = ByteBuffer()
    HTTP1Writer.writeRequest(method: method, target: Bytes(target), fields, into: &buffer)
    buffer.write(body)
    exchange.channel?.write(&buffer)
  }
}

extension APIConnection {
  public func create(_ path: String, _ object: String) async throws {
    let response = try await send("POST", path, body: Bytes(object))
    guard response.status == 201 else {
      throw BenchError.checkFailed(
        "POST \(path) returned status \(response.status): \(response.body.text)")
    }
  }

  public func list(_ path: String) async throws -> [JSONValue] {
    let response = try await send("GET", path)
    guard response.status == 200 else {
      throw BenchError.checkFailed("GET \(path) returned status \(response.status)")
    }
    return try JSONValue(parsing: response.body)["items"]?.array ?? []
  }
}

extension JSONValue {
  public func hasCondition(_ type: String) -> Bool {
    self["status"]?["conditions"]?.array?.contains {
      $0["type"]?.string == type && $0["status"]?.string == "True"
    } ?? false
  }
}

/// Parses the responses of a connection. Used only on the event loop's thread.
private final class Exchange: ChannelDelegate {
  var channel: Channel?
  var finish: ((Result<APIConnection.Response, any Error>) -> Void)?
  var line: ((Bytes) -> Void)?
  private var parser = HTTP1Parser(role: .client)
  private var status = 0
  private var body = ByteBuffer()

  func received(_ bytes: Bytes, on channel: Channel) {
    var events: [HTTP1Event] = []
    parser.receive(bytes, into: &events)
    for event in events {
      switch event {
      case .response(let head): status = Int(head.status.rawValue)
      case .body(let bytes):
        body.write(bytes)
        if line != nil { splitLines() }
      case .end: end(.success(APIConnection.Response(status: status, body: body.take())))
      case .failed(let error): end(.failure(error))
      case .request: preconditionFailure("a client's parser reads responses")
      }
    }
  }

  private func splitLines() {
    let all = body.take()
    var start = 0
    for offset in 0..<all.count where all[offset] == UInt8(ascii: "\n") {
      line?(all[start..<offset])
      start = offset + 1
    }
    body.write(all[start..<all.count])
  }

  private func end(_ outcome: Result<APIConnection.Response, any Error>) {
    let waiting = finish
    finish = nil
    waiting?(outcome)
  }

  func peerClosed(_ channel: Channel) {
    end(.failure(BenchError.checkFailed("the API server closed a connection")))
  }

  func closed(_ channel: Channel, because reason: ChannelCloseReason) {
    end(.failure(BenchError.checkFailed("a connection to the API server was closed: \(reason)")))
  }
}
