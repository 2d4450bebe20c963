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
    _ = try Request("GET", "/healthz", by: self).nextEvent(within: Self.responseTimeout)
  }

  /// Starts one of the node agent's requests that replace a volume.
  func start(_ action: String, volume: String, _ parameters: [String: String]) -> Request {
    Request("POST", Self.target(action, volume, parameters), timeout: .seconds(86_400), by: self)
  }

  /// The timeout allows for the node to make its local copy.
  func startCopy(of volume: String) -> Request {
    Request("POST", "/volumes/" + volume, timeout: .seconds(3600), by: self)
  }

  /// Sends a part of an archive. All parts use the same connection.
  func upload(_ part: Bytes, of volume: String, _ parameters: [String: String]) throws {
    var outcome: HTTPClient.Outcome?
    let request = HTTPClient.Request("POST", Self.target("upload", volume, parameters), body: part)
    client.send(request, to: server, timeout: Self.stallTimeout) { outcome = $0 }
    _ = loop.run(atMost: Self.stallTimeout) { outcome != nil }
    let response = try (outcome ?? .failure(.timedOut)).mapError(Self.commandError).get()
    if response.status != .ok { throw Self.commandError(response.status, body: response.body) }
  }

  private static func target(_ action: String, _ volume: String, _ parameters: [String: String])
    -> String
  {
    var query = URLQuery()
    for (name, value) in parameters { query.append(name, value) }
    return "/volumes/\(volume)/\(action)\(query.encoded)"
  }

  private static func commandError(_ error: HTTPClientError) -> CommandError {
    CommandError(
      "the request to the node agent failed: \(error)", advice: "check that the node is running")
  }

  private static func commandError(_ status: StatusCode, body: Bytes) -> any Error {
    let text = body.text.prefix(1000).filter { !$0.isNewline }
    let message = text.isEmpty ? "HTTP status \(status.rawValue)" : String(text)
    return status == .tooManyRequests ? NodeBusyError(message) : CommandError(message)
  }
}

extension AgentVolumeClient {
  /// A request whose response has not been read. Its connection closes when it is destroyed.
  final class Request {
    private let loop: EventLoop
    private var events = Deque<HTTPStreamEvent>()
    private var connection: HTTPConnection?

    fileprivate init(
      _ method: Bytes, _ target: String, timeout: Duration = responseTimeout,
      by agent: AgentVolumeClient
    ) {
      loop = agent.loop
      connection = agent.client.stream(
        .init(method, target), to: agent.server, headTimeout: timeout
      ) {
        [weak self] in self?.events.append($0)
      }
    }

    deinit { connection?.cancel() }

    func hasResponse(within timeout: Duration) -> Bool {
      loop.run(atMost: timeout) { !events.isEmpty }
    }

    func readJSON() throws -> JSONValue {
      _ = try readHead()
      return try readDocument().json ?? .null
    }

    /// Passes a tar archive to `write`, and returns the names of the volumes in it.
    func readArchive(write: (Bytes) throws -> Void) throws -> [String] {
      guard let names = try readHead()["keelson-volumes"] else { return [] }
      while case .body(let part) = try nextEvent(within: stallTimeout) { try write(part) }
      return names.text.split(byte: ",").map(String.init)
    }

    private func readHead() throws -> HeaderFields {
      guard case .head(let status, let fields) = try nextEvent(within: responseTimeout) else {
        preconditionFailure("a response begins with its head")
      }
      guard status == .ok else { throw commandError(status, body: try readDocument()) }
      return fields
    }

    private func readDocument() throws -> Bytes {
      var body = ByteBuffer()
      while body.count < 1 << 20, case .body(let part) = try nextEvent(within: responseTimeout) {
        body.write(part)
      }
      return body.take()
    }

    fileprivate func nextEvent(within timeout: Duration) throws -> HTTPStreamEvent {
      let event = (hasResponse(within: timeout) ? events.popFirst() : nil) ?? .failed(.timedOut)
      guard case .failed(let error) = event else { return event }
      throw commandError(error)
    }
  }
}
