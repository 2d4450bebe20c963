import Base
import Cryptography
import EventLoop
import HTTP
import JSON
import Linux
import NodeAgentCore
import NodeNetworkCore
import PodHistory
import Transport

/// The node agent's HTTPS port, which serves the kubelet API. `PortAuthorizer` checks each request.
///
///     GET       /healthz, /configz, /pods, /runningpods, /logs/<path>
///     GET       /metrics, /metrics/resource, /metrics/cadvisor, /metrics/probes, /stats/summary
///     GET       /metrics/<another component of the host>
///     GET       /gone?<a GoneQuery>
///     GET       /usage/<node>
///     GET       /network/<node>?<a NetworkProbe>
///     GET       /containerLogs/<namespace>/<pod>/<container>
///     POST      /volumes/<name>, /volumes/<name>/<an action of VolumeUploads>
///     GET|POST  /exec/<namespace>/<pod>/<container>
///     GET|POST  /attach/<namespace>/<pod>/<container>
///     GET|POST  /portForward/<namespace>/<pod>
///
/// On the loop's thread only.
final class AgentPort {
  private let configuration: AgentPortConfiguration
  private let pages: NodeEndpoints
  private let loop: EventLoop
  private let logger: Logger
  private let podsFolder: String
  private let enforcesPolicies: Bool
  private let places: any LogPlaces
  private let authorizer: PortAuthorizer
  private let neighbours: NeighbourMetrics
  private lazy var server = HTTPServer(
    loop: loop, delegate: self, logger: logger, limits: limits)
  private lazy var systemLogs = SystemLogs(server: server)
  private var logs: LogDesk?
  private var volumes: VolumeDownloads?
  private var uploads: VolumeUploads?
  /// It is made for the first probe of the network.
  private var inspectors: WorkerPool?
  private var sessions: [HTTPStreamID: SessionConnection] = [:]
  private(set) var address: SocketAddress

  init(
    _ configuration: AgentPortConfiguration, agent: AgentConfiguration, places: any LogPlaces,
    pages: NodeEndpoints, apiServer: APIServerClient, loop: EventLoop, logger: Logger
  ) throws(Errno) {
    self.places = places
    self.loop = loop
    self.logger = logger
    self.configuration = configuration
    self.pages = pages
    podsFolder = agent.podsFolder
    enforcesPolicies = agent.network.enforcesPolicies
    address = configuration.address
    authorizer = PortAuthorizer(
      configuration, node: agent.node, apiServer: apiServer, logger: logger)
    neighbours = NeighbourMetrics(nodeAddress: agent.address, loop: loop)
    logs = try LogDesk(
      server: server, podsFolder: podsFolder, places: places, loop: loop, logger: logger)
    volumes = try VolumeDownloads(
      server: server, node: NodeDirectory(Files.folder(of: podsFolder)), loop: loop, logger: logger)
    uploads = VolumeUploads(
      server: server, node: NodeDirectory(Files.folder(of: podsFolder)), loop: loop, logger: logger)
    address = try server.listen(as: configuration, logger: logger)
  }

  private var limits: HTTPServerLimits {
    var limits = HTTPServerLimits.agentPort
    for name in configuration.apiServerNames {
      limits.bodyBytesMaxByClient[name] = NodeDirectory.uploadPartBytesMax
    }
    return limits
  }

  func close() {
    for session in sessions.values {
      session.take(.interrupted(reason: "the node agent is shutting down"))
    }
    server.close()
    logs?.close()
    pages.usage.close()
  }

  /// Somebody's record changed: containers may have ended.
  func recordsChanged() { logs?.recordsChanged() }

  private func route(
    _ request: HTTPRequest, path parts: [String], on id: HTTPStreamID
  ) throws(StreamRefusal) {
    // POST, because a user who may only read `nodes/proxy` must not read volumes through an API
    // server.
    if request.method == "POST", (2...3).contains(parts.count), parts[0] == "volumes" {
      guard configuration.isAPIServer(request.peer) else {
        throw StreamRefusal(.forbidden, "only the control plane can copy volumes\n")
      }
      if parts.count == 2 {
        try volumes?.begin(parts[1], on: id)
      } else {
        try uploads?.handle(parts[2], volume: parts[1], request, on: id)
      }
      return
    }
    guard request.method == "GET" || request.method == "POST" && !request.fields.upgrades.isEmpty
    else { throw StreamRefusal(.methodNotAllowed, "Method Not Allowed\n") }
    guard let query = URLQuery(request.query.array[...]) else {
      throw StreamRefusal(.badRequest, "the query string is not valid percent-encoded UTF-8")
    }
    let purpose: StreamPurpose
    switch (parts.first, parts.count) {
    case ("healthz", 1): return server.respond(.ok, text: "ok", on: id)
    case ("usage", 2): return pages.usage.measure { [server] in server.respond(with: $0, on: id) }
    case ("metrics", _), ("stats", _), ("gone", _), ("pods", _), ("runningpods", _), ("configz", _):
      return try answer(page: parts, query, on: id)
    case ("logs", _): return try systemLogs.begin(Array(parts.dropFirst()), query, on: id)
    case ("network", 2): return try answer(NetworkProbe(node: parts[1], query: query), on: id)
    case ("containerLogs", 4):
      logs?.begin(request, namespace: parts[1], pod: parts[2], container: parts[3], on: id)
      return
    case ("exec", 4): purpose = try .exec(in: parts[3], query)
    case ("attach", 4): purpose = try .attach(to: parts[3], query)
    case ("portForward", 3): purpose = try .forward(query)
    default: throw StreamRefusal(.notFound, "404 page not found\n")
    }
    guard let pod = places.logPlace(namespace: parts[1], name: parts[2]) else {
      throw StreamRefusal(.notFound, "pod does not exist")
    }
    try beginSession(purpose, in: pod, request.fields, on: id)
  }

  private func answer(page: [String], _ query: URLQuery, on id: HTTPStreamID) throws(StreamRefusal)
  {
    if page.dropLast() == ["metrics"], let other = NeighbourMetrics.Component(rawValue: page[1]) {
      return neighbours.relay(other, to: id, of: server)
    }
    let reply: NodeEndpoints.Reply = { [server] result in
      switch result {
      case .success(let page):
        server.respond(.ok, ["content-type": page.contentType], body: page.body, on: id)
      case .failure(let error): server.respond(.internalServerError, text: "\(error)", on: id)
      }
    }
    switch page {
    case ["metrics"]: pages.own(reply)
    case ["metrics", "resource"]: pages.containers(as: \.resourcePage, reply)
    case ["metrics", "cadvisor"]: pages.containers(as: \.cadvisorPage, reply)
    case ["stats", "summary"]: pages.summary(reply)
    case ["metrics", "probes"]: reply(.success(pages.probes))
    case ["pods"]: pages.pods(reply)
    case ["runningpods"]: reply(.success(pages.runningPods))
    case ["configz"]:
      var settings = configuration.kubeletConfiguration
      settings["port"] = .number(JSONNumber(Int64(address.port)))
      reply(.success(NodeEndpoints.Page(json: ["kubeletconfig": .object(settings)])))
    case ["gone"]:
      do {
        pages.gonePods(try GoneQuery(forAgent: query), reply)
      } catch {
        throw StreamRefusal(.badRequest, error.message)
      }
    default: throw StreamRefusal(.notFound, "404 page not found\n")
    }
  }

  private func answer(_ probe: NetworkProbe?, on id: HTTPStreamID) throws(StreamRefusal) {
    guard let probe else { throw StreamRefusal(.badRequest, "invalid network probe request") }
    let place = probe.pod.flatMap { places.logPlace(namespace: $0.namespace, name: $0.name) }
    guard probe.pod == nil || place != nil else {
      throw StreamRefusal(.notFound, "pod does not exist")
    }
    let pod = place.map { PodDirectory("\(podsFolder)/\($0.uid)") }
    let inspector: NetworkInspector
    let pool: WorkerPool
    do {
      inspector = NetworkInspector(
        pod: pod, namespace: try pod?.orders()?.sandbox?.network, enforcesPolicies: enforcesPolicies
      )
      pool = try inspectors ?? WorkerPool(threads: 2)
    } catch {
      throw StreamRefusal(.internalServerError, "\(error)")
    }
    inspectors = pool
    loop.offload(to: pool) {
      inspector.answer(probe.question)
    } completion: { [server] answer in
      server.respond(
        .ok, ["content-type": "application/json"], body: Bytes(answer.json.text()), on: id)
    }
  }

  private func beginSession(
    _ purpose: StreamPurpose, in pod: PodLogPlace, _ fields: HeaderFields, on id: HTTPStreamID
  ) throws(StreamRefusal) {
    let entrance = PodEntrance(PodDirectory("\(podsFolder)/\(pod.uid)"), places: places, loop: loop)
    if case .command(let request) = purpose, !entrance.runningContainers.contains(request.container)
    {
      throw StreamRefusal(
        .internalServerError, "container not found (\"\(request.container)\")")
    }
    let session = try StreamSession(purpose, fields: fields) { Digest.hash($0, .sha1) }
    let connection = SessionConnection(session, entrance: entrance, logger: logger) { [weak self] in
      self?.sessions[id] = nil
    }
    if server.switchProtocols(session.answer, on: id, to: connection) { sessions[id] = connection }
  }
}

extension AgentPort: AgentPortDelegate {
  func received(_ request: HTTPRequest, on stream: HTTPStreamID) {
    let path = request.path.text.split(byte: "/").map(String.init)
    authorizer.authorize(request, path: path, on: stream) { [self] refusal in
      do throws(StreamRefusal) {
        if let refusal { throw refusal }
        try route(request, path: path, on: stream)
      } catch {
        server.respond(error.status, text: error.text, on: stream)
      }
    }
  }

  func requestClosed(on stream: HTTPStreamID) {
    authorizer.cancel(stream)
    logs?.forget(stream)
    systemLogs.cancel(stream)
    volumes?.cancel(stream)
  }

  func requestWritable(on stream: HTTPStreamID) {
    logs?.pump(stream)
    systemLogs.pump(stream)
    volumes?.pump(stream)
  }
}
