import Base
import Benchmark
import EtcdAPI
import EventLoop
import HTTP
import Linux
import Protobuf

/// A connection for single calls of any size. It can count a response's bytes instead of keeping
/// them, so that large lists cost the benchmark very little.
final class CallConnection: TCPConnectionDelegate {
  final class Call {
    /// The length of the response, including gRPC's prefix.
    fileprivate(set) var byteCount = 0
    fileprivate var chunks: [Bytes]?
    fileprivate var status: GRPCStatus?

    var isFinished: Bool { status != nil }
  }

  private let loop: EventLoop
  private let authority: Bytes
  private var http2 = HTTP2Connection(role: .client)
  private var tcp: TCPConnection?
  private var calls: [UInt32: Call] = [:]
  private var events: [HTTP2Event] = []
  private var isConnected = false

  private static let prefixBytes = 5

  init(to endpoint: SocketAddress, loop: EventLoop) throws {
    (self.loop, authority) = (loop, Bytes(endpoint.description))
    tcp = try TCPConnection(to: endpoint, timeout: .seconds(5), loop: loop, delegate: self)
  }

  func start(_ method: MethodPath, _ request: some ProtobufMessage, keepsResponse: Bool = true)
    throws
    -> Call
  {
    guard tcp != nil, let stream = http2.openStream() else {
      throw BenchError.checkFailed("the connection does not accept more requests")
    }
    let call = Call()
    if keepsResponse { call.chunks = [] }
    calls[stream] = call
    let head = GRPCRequest.headers(
      path: Bytes(method.rawValue), authority: authority, scheme: "http")
    http2.sendHeaders(stream: stream, encoded: HPACKEncoder.encode(head), endStream: false)
    http2.sendMessage(stream: stream, request.encoded, endStream: true)
    flush()
    return call
  }

  /// Waits for a call to succeed, and returns its response if that was kept.
  @discardableResult
  func finish(_ call: Call, within limit: Duration = .seconds(300)) throws -> Bytes {
    _ = loop.run(atMost: limit) { call.isFinished }
    guard call.status?.code == 0 else {
      throw BenchError.checkFailed("a request failed: \(call.status?.message ?? "no response")")
    }
    return Bytes(joining: call.chunks ?? []).dropFirst(Self.prefixBytes)
  }

  func send(
    _ method: MethodPath, _ request: some ProtobufMessage, within limit: Duration = .seconds(300)
  ) throws -> Bytes {
    try finish(start(method, request), within: limit)
  }

  func close() { tcp.take()?.abort() }

  private func flush() {
    while isConnected, let output = http2.takeOutput(into: &events) { tcp?.write(output) }
  }

  func connected(_ connection: TCPConnection) {
    isConnected = true
    flush()
  }

  func received(_ bytes: Bytes, on connection: TCPConnection) {
    http2.replenishAbuseBudgets()
    http2.receive(bytes, into: &events)
    for event in events {
      switch event {
      case .data(let stream, let bytes, _):
        calls[stream]?.byteCount += bytes.count
        calls[stream]?.chunks?.append(bytes)
      case .headers(let stream, let fields, true), .trailers(let stream, let fields):
        calls.removeValue(forKey: stream)?.status = GRPCStatus(trailers: fields, httpStatus: nil)
      case .reset, .goAway, .failed: failAll("\(event)")
      case .headers, .oversizedHeaders, .writable, .pong: break
      }
    }
    events.removeAll(keepingCapacity: true)
    flush()
  }

  func peerClosed(_ connection: TCPConnection) { failAll("the server closed the connection") }

  func closed(_ connection: TCPConnection, because reason: TCPCloseReason) {
    tcp = nil
    failAll("\(reason)")
  }

  private func failAll(_ reason: String) {
    for call in calls.values { call.status = GRPCStatus(.unavailable, reason) }
    calls = [:]
  }
}
