import APIServerCore
import Base
import Cryptography
import EventLoop
import HTTP
import Linux
import Transport

/// Requests that an agent, a pod or an extension's server answers: opens a connection to that
/// server for each, and lets its bytes flow to the client, no faster than the client takes them.
/// Where the server switches protocols, the two connections are joined and leave this type.
///
/// On the loop's thread only.
final class Upstreams {
  private let desk: RequestDesk
  private let agentTLS: TLSContext?
  private var podTLS: TLSContext?
  private let workers: WorkerPool
  private let loop: EventLoop
  private let logger: Logger
  private var streams: [RequestID: Place] = [:]

  private struct Place {
    let stream: HTTPConnection
    var answer: any RelayedResponse
    let wantsUpgrade: Bool
    /// This is nil for other servers, whose failures are not the cluster's and are not logged.
    let agent: AgentRequest?
    /// The client has been sent a head.
    var hasHead = false
  }

  private enum Bounds {
    /// A follower's head comes at once; an agent that is only slow has this long.
    static let agentHead = Duration.seconds(30)
    /// A pod may hold a request until it has something to tell.
    static let podHead = Duration.seconds(3_600)
  }

  init(
    desk: RequestDesk, agentTLS: TLSContext?, workers: WorkerPool, loop: EventLoop, logger: Logger
  ) {
    self.desk = desk
    self.agentTLS = agentTLS
    self.workers = workers
    self.loop = loop
    self.logger = logger
  }

  /// Forwards a client's request to a node agent, and relays the response or the failure.
  func open(_ id: RequestID, _ request: AgentRequest) {
    guard let agentTLS else {
      return refuse(
        id,
        "this API server has no client certificate for node agents; "
          + "start it with --kubelet-client-certificate")
    }
    guard let address = Self.address(request.address, request.port) else {
      return refuse(id, "node \"\(request.node)\" has no usable address for its node agent")
    }
    let client = HTTPClient(loop: loop, settings: ChannelSettings(tls: agentTLS, workers: workers))
    let stream = client.stream(
      .init(Bytes(request.method), request.target, fields: request.fields),
      to: .init(address, named: request.node), headTimeout: Bounds.agentHead
    ) { [weak self] in self?.received($0, for: id) }
    streams[id] = Place(
      stream: stream, answer: AgentResponse(to: request), wantsUpgrade: !request.fields.isEmpty,
      agent: request)
  }

  /// Asks a pod on behalf of a client, who hears of it from here only.
  func open(_ id: RequestID, _ request: ProxyRequest) {
    let pod = request.destination
    guard let address = Self.address(pod.address, pod.port) else {
      preconditionFailure("the core has read the address and the port")
    }
    let tls: TLSContext?
    do {
      tls = pod.usesTLS ? try tlsForPods() : nil
    } catch {
      return refuse(id, error.description)
    }
    let client = HTTPClient(loop: loop, settings: ChannelSettings(tls: tls, workers: workers))
    let stream = client.stream(
      .init(Bytes(request.method), request.target, fields: request.fields, body: request.body),
      to: .init(address, named: pod.address), headTimeout: Bounds.podHead
    ) { [weak self] in self?.received($0, for: id) }
    streams[id] = Place(
      stream: stream, answer: ProxiedResponse(to: request),
      wantsUpgrade: !request.fields.upgrades.isEmpty, agent: nil)
  }

  /// Asks the server of an extension API on behalf of a client, who hears of it from here only.
  func open(_ id: RequestID, _ asked: ExtensionCall, through proxy: FrontProxy) {
    do throws(FrontProxy.Obstacle) {
      streams[id] = Place(
        stream: try proxy.stream(asked) { [weak self] in self?.received($0, for: id) },
        answer: ExtensionResponse(), wantsUpgrade: !asked.call.fields.upgrades.isEmpty, agent: nil)
    } catch {
      desk.respond(id, ExtensionResponse().failure(error.text))
    }
  }

  /// No authority of the cluster vouches for a pod's certificate. As under Kubernetes, this hop is
  /// trusted no more than plain HTTP is: it shows no certificate, and carries no credentials.
  private func tlsForPods() throws(CryptoError) -> TLSContext {
    if let podTLS { return podTLS }
    let made = try TLSContext(
      TLSSettings(
        role: .client, credentials: nil, trustedFile: nil, verification: .none,
        protocols: ["http/1.1"]))
    podTLS = made
    return made
  }

  private static func address(_ host: String, _ port: Int) -> Endpoint? {
    guard let host = SocketHost(host), let port = UInt16(exactly: port) else { return nil }
    return Endpoint(host: host.description, port: port)
  }

  private func refuse(_ id: RequestID, _ reason: String) {
    desk.respond(id, APIStatus.internalError(reason).response)
  }

  /// True where the event was about one of these.
  func take(_ event: APICore.Event) -> Bool {
    switch event {
    case .closed(let id):
      guard let place = streams.removeValue(forKey: id) else { return false }
      place.stream.cancel()
      return true
    case .congested(let id):
      guard let place = streams[id] else { return false }
      place.stream.pause()
      return true
    case .writable(let id):
      guard let place = streams[id] else { return false }
      place.stream.resume()
      return true
    case .start, .request, .store, .answered, .relayed, .turnedAway, .made, .tick, .stop:
      return false
    }
  }

  /// Ends them all: what a client follows it can ask another API server for.
  func stop() {
    for id in streams.keys.sorted() {
      guard let place = streams.removeValue(forKey: id) else { continue }
      place.stream.cancel()
      if place.hasHead {
        desk.body(id, Bytes(), isLast: true)
      } else {
        desk.respond(
          id, APIStatus(503, "ServiceUnavailable", "the API server is shutting down").response)
      }
    }
  }

  // MARK: - Answers

  private func received(_ event: HTTPStreamEvent, for id: RequestID) {
    switch event {
    case .head(.switchingProtocols, let fields):
      guard let place = streams.removeValue(forKey: id) else { return }
      guard place.wantsUpgrade else {
        place.stream.cancel()
        return failed("the server switched protocols without an upgrade request", place, id)
      }
      guard let relay = desk.switchProtocols(id, fields) else { return place.stream.cancel() }
      place.stream.handOver(to: relay)
    case .head(let status, let fields): send(streams[id]?.answer.head(status, fields), to: id)
    case .body(let bytes): send(streams[id]?.answer.body(bytes), to: id)
    case .end:
      var place = streams.removeValue(forKey: id)
      send(place?.answer.end(), to: id)
    case .failed(let error):
      guard let place = streams.removeValue(forKey: id) else { return }
      failed(Self.text(error), place, id)
    }
  }

  private func send(_ parts: [ResponsePart]?, to id: RequestID) {
    for part in parts ?? [] {
      switch part {
      case .whole(let response): desk.respond(id, response)
      case .head(let status, let fields):
        streams[id]?.hasHead = true
        desk.head(id, status, fields)
      case .body(let bytes, let isLast): desk.body(id, bytes, isLast: isLast)
      }
    }
  }

  private func failed(_ reason: String, _ place: Place, _ id: RequestID) {
    if let agent = place.agent {
      // The query may hold a command, and that a password.
      let path = String(agent.target.prefix { $0 != "?" })
      logger.warn(
        "request to the node agent failed", ["node": agent.node, "target": path, "reason": reason])
    }
    if place.hasHead { desk.abort(id) } else { desk.respond(id, place.answer.failure(reason)) }
  }

  /// In Go's words, which those who operate clusters know.
  private static func text(_ error: HTTPClientError) -> String {
    switch error {
    case .unreachable(.closed(let address, let reason)):
      "dial tcp \(address): connect: \(reason)"
    case .timedOut: "net/http: timeout awaiting response headers"
    case .unreachable, .unsupportedScheme, .broken, .cutShort, .bodyTooLarge, .invalidProxy,
      .rejectedByProxy:
      error.description
    }
  }
}
