import Base
import ClusterCore
import CommandKit
import Cryptography
import EventLoop
import HTTP
import JSON
import Linux
import NetworkModel
import Objects
import Transport

/// A client that copies volumes from and to one node agent, with the API server's kubelet client
/// certificate. Every call blocks, so a slow disk slows the transfer down.
struct AgentVolumeClient {
  private let loop: EventLoop
  private let client: HTTPClient
  private let server: HTTPClient.Server

  private static let responseTimeout = Duration.seconds(10)
  private static let stallTimeout = Duration.seconds(120)
  /// The timeout allows for the node to make its local copy.
  private static let copyTimeout = Duration.seconds(3600)

  private final class Response {
    var events = Deque<HTTPStreamEvent>()
  }

  init(_ node: StoredObject?, plan: ClusterPlan, directory: ClusterDirectory) throws {
    guard let node else { throw CommandError("the Node does not exist") }
    let port = node.json["status"]?["daemonEndpoints"]?["kubeletEndpoint"]?["Port"]?.int64
    guard let address = NodeRecord(node.json).addresses.first,
      let port = port.flatMap(UInt16.init(exactly:)), port > 0
    else { throw CommandError("the Node's status does not include the address of its agent") }
    let tls = TLSSettings.client(
      directory.credentials("agents/kube-apiserver"),
      trustedFile: plan.caBundlePath(.agents, in: directory), protocols: ["http/1.1"])
    loop = try EventLoop()
    client = HTTPClient(loop: loop, settings: ChannelSettings(tls: try TLSContext(tls)))
    server = HTTPClient.Server(Endpoint(host: "\(address)", port: port), named: node.meta.name)
  }

  func checkHealth() throws {
    let (response, connection) = startRequest("GET", "/healthz")
    defer { connection.cancel() }
    _ = try nextEvent(of: response, within: Self.responseTimeout)
  }

  /// Passes a tar archive of the volume to `write`. Returns the volumes in the archive, which also
  /// has those that share a pod with this one.
  func download(_ volume: String, write: (Bytes) throws -> Void) throws -> [String] {
    let (response, connection) = startRequest("POST", "/volumes/" + volume)
    defer { connection.cancel() }
    while !loop.run(atMost: .seconds(2), until: { !response.events.isEmpty }) { try checkHealth() }
    guard case .head(let status, let fields) = try nextEvent(of: response, within: .zero) else {
      preconditionFailure("a response begins with its head")
    }
    if status == .ok, let names = fields["keelson-volumes"] {
      while case .body(let part) = try nextEvent(of: response, within: Self.stallTimeout) {
        try write(part)
      }
      return names.text.split(byte: ",").map(String.init)
    }
    var body = ByteBuffer()
    while body.count < 1000,
      case .body(let part) = try nextEvent(of: response, within: Self.responseTimeout)
    {
      body.write(part)
    }
    let error = Self.commandError(status, body: body.take())
    throw status == .tooManyRequests ? NodeBusyError(error.message) : error
  }

  /// Sends one of the node agent's requests that replace a volume, and returns the response.
  func send(_ action: String, volume: String, _ parameters: [String: String], body: Bytes = Bytes())
    throws -> JSONValue
  {
    var query = URLQuery()
    for (name, value) in parameters { query.append(name, value) }
    var outcome: HTTPClient.Outcome?
    let request = HTTPClient.Request(
      "POST", "/volumes/\(volume)/\(action)\(query.encoded)", body: body)
    client.send(request, to: server, timeout: body.isEmpty ? .seconds(86_400) : Self.copyTimeout) {
      outcome = $0
    }
    while !loop.run(atMost: Self.responseTimeout, until: { outcome != nil }) { try checkHealth() }
    let response = try (outcome ?? .failure(.timedOut)).mapError(Self.commandError).get()
    guard response.status == .ok else {
      throw Self.commandError(response.status, body: response.body)
    }
    return response.body.json ?? .null
  }

  private static func commandError(_ error: HTTPClientError) -> CommandError {
    CommandError(
      "the request to the node agent failed: \(error)", advice: "check that the node is running")
  }

  private static func commandError(_ status: StatusCode, body: Bytes) -> CommandError {
    let message = body.text.prefix(1000).filter { !$0.isNewline }
    return CommandError(message.isEmpty ? "HTTP status \(status.rawValue)" : String(message))
  }

  private func startRequest(_ method: Bytes, _ target: String) -> (Response, HTTPConnection) {
    let (request, response) = (HTTPClient.Request(method, target), Response())
    let connection = client.stream(request, to: server, headTimeout: Self.copyTimeout) {
      response.events.append($0)
    }
    return (response, connection)
  }

  private func nextEvent(of response: Response, within timeout: Duration) throws -> HTTPStreamEvent
  {
    _ = loop.run(atMost: timeout) { !response.events.isEmpty }
    let event = response.events.popFirst() ?? .failed(.timedOut)
    guard case .failed(let error) = event else { return event }
    throw Self.commandError(error)
  }
}
