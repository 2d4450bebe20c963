import Base
import Benchmark
import EtcdAPI
import EventLoop
import HTTP
import JSON
import Linux

/// An HTTP/1.1 keep-alive connection on which one client calls the JSON gateway.
final class GatewayLoadConnection: LoadConnection, TCPConnectionDelegate {
  private let generator: LoadGenerator
  private let host: Bytes
  private var tcp: TCPConnection?
  private var parser = HTTP1Parser(role: .client)
  private var output = ByteBuffer()
  private var client = 0
  private var status = StatusCode.ok
  private var body = ByteBuffer()
  private(set) var isConnected = false

  init(to endpoint: SocketAddress, generator: LoadGenerator) throws {
    (self.generator, host) = (generator, Bytes(endpoint.description))
    tcp = try TCPConnection(
      to: endpoint, timeout: .seconds(5), loop: generator.loop, delegate: self)
  }

  func put(_ request: PutRequest, of client: Int) {
    let (key, value) = (Base64.encode(request.key), Base64.encode(request.value))
    post("/v3/kv/put", #"{"key":"\#(key)","value":"\#(value)"}"#, of: client)
  }

  func range(_ request: RangeRequest, of client: Int) {
    let key = Base64.encode(request.key)
    post("/v3/kv/range", #"{"key":"\#(key)","serializable":\#(request.serializable)}"#, of: client)
  }

  private func post(_ path: Bytes, _ json: String, of client: Int) {
    self.client = client
    let fields: HeaderFields = [
      "Host": host, "Content-Type": "application/json",
      "Content-Length": Bytes(String(json.utf8.count)),
    ]
    HTTP1Writer.writeRequest(method: "POST", target: path, fields, into: &output)
    output.write(json)
  }

  func flush() {
    if !output.isEmpty { tcp?.write(&output) }
  }

  func close() { tcp.take()?.abort() }

  func keyValues(in response: Bytes) throws -> [KeyValue] {
    try (JSONValue(parsing: response)["kvs"]?.array ?? []).map { pair in
      guard let key = pair["key"]?.string.flatMap(Base64.decode),
        let value = pair["value"]?.string.flatMap(Base64.decode)
      else { throw BenchError.checkFailed("a key or value is not valid base64") }
      return KeyValue(key: key, value: value)
    }
  }

  func connected(_ connection: TCPConnection) { isConnected = true }

  func received(_ bytes: Bytes, on connection: TCPConnection) {
    var events: [HTTP1Event] = []
    parser.receive(bytes, into: &events)
    for event in events {
      switch event {
      case .response(let head): status = head.status
      case .body(let part): body.write(part)
      case .end where status == .ok: generator.completed(client, body.take(), Machine.now())
      case .end: generator.failed(client, "\(status.rawValue) \(body.take())", Machine.now())
      case .request, .failed: generator.lost("\(event)")
      }
    }
    flush()
  }

  func peerClosed(_ connection: TCPConnection) { generator.lost("closed by the server") }

  func closed(_ connection: TCPConnection, because reason: TCPCloseReason) {
    if tcp.take() != nil { generator.lost("\(reason)") }
  }
}
