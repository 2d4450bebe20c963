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

/// The node agent's HTTPS port, which serves the kubelet API. `AgentPortAuthorizer` checks each
/// request.
///
///     GET       /healthz, /configz, /pods, /runningpods, /logs/<path>
///     GET       /metrics, /metrics/resource, /metrics/cadvisor, /metrics/probes, /stats/summary
///     GET       /metrics/node-exporter, /metrics/<another component of the host>
///     GET       /gone?<a query for deleted pods>
///     GET       /usage/<node>
///     GET       /network/<node>?<a NetworkProbe>
///     GET       /containerLogs/<namespace>/<pod>/<container>
///     POST      /volumes/<name>, /volumes/<name>/<an action of VolumeUploads>
///     GET|POST  /exec/<namespace>/<pod>/<container>
///     GET|POST  /attach/<namespace>/<pod>/<container>
///     GET|POST  /portForward/<namespace>/<pod>
///
/// Use it only on the loop's thread.
final class KubeletAPIServer {
  private let configuration: AgentPortConfiguration
  private let endpoints: NodeHTTPEndpoints
  private let loop: EventLoop
  private let logger: Logger
  private let podsDirectory: String
  private let enforcesPolicies: Bool
  private let logLocator: any PodLogLocator
  private let authorizer: AgentPortAuthorizer
  private let componentMetrics: ComponentMetricsProxy
  private let nodeExporter: NodeExporterProcess
  private lazy var server = HTTPServer(loop: loop, delegate: self, logger: logger, limits: limits)
  private lazy var systemLogs = SystemLogHandler(server: server)
  private var logs: LogRequestHandler?
  private var volumes: VolumeDownloadHandler?
  private var uploads: VolumeUploadHandler?
  /// Created lazily for the first network probe.
  private var networkDiagnosticPool: WorkerPool?
  private var sessions: [HTTPStreamID: StreamSessionRunner] = [:]
  private(set) var address: SocketAddress

  init(
    _ configuration: AgentPortConfiguration, agent: AgentConfiguration,
    logLocator: any PodLogLocator,
    endpoints: NodeHTTPEndpoints, apiServer: APIServerClient, loop: EventLoop, logger: Logger
  ) throws(Errno) {
    self.logLocator = logLocator
    self.loop = loop
    self.logger = logger
    self.configuration = configuration
    self.endpoints = endpoints
    podsDirectory = agent.podsDirectory
    enforcesPolicies = agent.network.enforcesPolicies
    address = configuration.address
    authorizer = AgentPortAuthorizer(
      configuration, node: agent.node, apiServer: apiServer, logger: logger)
    let node = NodeDirectory(Files.directory(of: agent.podsDirectory))
    componentMetrics = ComponentMetricsProxy(of: node, address: agent.address, loop: loop)
    nodeExporter = NodeExporterProcess(directory: node, loop: loop, logger: logger)
    logs = try LogRequestHandler(
      server: server, podsDirectory: podsDirectory, locator: logLocator, loop: loop, logger: logger)
    volumes = try VolumeDownloadHandler(server: server, node: node, loop: loop, logger: logger)
    uploads = VolumeUploadHandler(server: server, node: node, loop: loop, logger: logger)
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
      session.handle(.interrupted(reason: "the node agent is shutting down"))
    }
    server.close()
    logs?.close()
    endpoints.usage.close()
    nodeExporter.stop()
  }

  /// Call this when a pod's observed state has changed, because containers may have exited.
  func observedStateChanged() { logs?.observedStateChanged() }

  private func routeRequest(
    _ request: HTTPRequest, path parts: [String], on id: HTTPStreamID
  ) throws(AgentHTTPError) {
    // Require POST, so that a user with only read access to `nodes/proxy` cannot read volumes
    // through an API server.
    if request.method == "POST", (2...3).contains(parts.count), parts[0] == "volumes" {
      guard configuration.isAPIServer(request.peer) else {
        throw AgentHTTPError(.forbidden, "only the control plane can copy volumes\n")
      }
      if parts.count == 2 {
        try volumes?.startDownload(parts[1], on: id)
      } else {
        try uploads?.handleRequest(parts[2], volume: parts[1], request, on: id)
      }
      return
    }
    guard request.method == "GET" || request.method == "POST" && !request.fields.upgrades.isEmpty
    else { throw AgentHTTPError(.methodNotAllowed, "Method Not Allowed\n") }
    guard let query = URLQuery(request.query.array[...]) else {
      throw AgentHTTPError(.badRequest, "the query string is not valid percent-encoded UTF-8")
    }
    let purpose: StreamOperation
    switch (parts.first, parts.count) {
    case ("healthz", 1): return server.respond(.ok, text: "ok", on: id)
    case ("usage", 2):
      return endpoints.usage.measureUsage { [server] in server.respond(with: $0, on: id) }
    case ("metrics", _), ("stats", _), ("gone", _), ("pods", _), ("runningpods", _), ("configz", _):
      return try serve(path: parts, query, on: id)
    case ("logs", _): return try systemLogs.handleRequest(Array(parts.dropFirst()), query, on: id)
    case ("network", 2): return try serve(NetworkProbe(node: parts[1], query: query), on: id)
    case ("containerLogs", 4):
      logs?.handleLogRequest(
        request, namespace: parts[1], pod: parts[2], container: parts[3], on: id)
      return
    case ("exec", 4): purpose = try .parseExec(in: parts[3], query)
    case ("attach", 4): purpose = try .parseAttach(to: parts[3], query)
    case ("portForward", 3): purpose = try .parsePortForward(query)
    default: throw AgentHTTPError(.notFound, "404 page not found\n")
    }
    guard let pod = logLocator.logInfo(namespace: parts[1], name: parts[2]) else {
      throw AgentHTTPError(.notFound, "pod does not exist")
    }
    try startSession(purpose, in: pod, request.fields, on: id)
  }

  private func serve(path: [String], _ query: URLQuery, on id: HTTPStreamID) throws(AgentHTTPError)
  {
    if path.dropLast() == ["metrics"],
      let component = ComponentMetricsProxy.Component(rawValue: path[1])
    {
      return componentMetrics.relayMetrics(component, to: id, of: server)
    }
    let reply: NodeHTTPEndpoints.Reply = { [server] result in
      switch result {
      case .success(let response):
        server.respond(.ok, ["content-type": response.contentType], body: response.body, on: id)
      case .failure(let error): server.respond(.internalServerError, text: "\(error)", on: id)
      }
    }
    switch path {
    case ["metrics"]: endpoints.serveAgentMetrics(reply)
    case ["metrics", "resource"]: endpoints.serveContainerMetrics(as: \.resourceMetrics, reply)
    case ["metrics", "cadvisor"]: endpoints.serveContainerMetrics(as: \.cadvisorMetrics, reply)
    case ["metrics", "node-exporter"]: nodeExporter.relayMetrics(to: id, of: server)
    case ["stats", "summary"]: endpoints.serveStatsSummary(reply)
    case ["metrics", "probes"]: reply(.success(endpoints.probes))
    case ["pods"]: endpoints.servePodList(reply)
    case ["runningpods"]: reply(.success(endpoints.runningPods))
    case ["configz"]:
      var settings = configuration.kubeletConfiguration
      settings["port"] = .number(JSONNumber(Int64(address.port)))
      reply(.success(NodeHTTPEndpoints.Response(json: ["kubeletconfig": .object(settings)])))
    case ["gone"]:
      do { endpoints.serveDeletedPods(try DeletedPodQuery(forAgent: query), reply) } catch {
        throw AgentHTTPError(.badRequest, error.message)
      }
    default: throw AgentHTTPError(.notFound, "404 page not found\n")
    }
  }

  private func serve(_ probe: NetworkProbe?, on id: HTTPStreamID) throws(AgentHTTPError) {
    guard let probe else { throw AgentHTTPError(.badRequest, "invalid network probe request") }
    let podInfo = probe.pod.flatMap { logLocator.logInfo(namespace: $0.namespace, name: $0.name) }
    guard probe.pod == nil || podInfo != nil else {
      throw AgentHTTPError(.notFound, "pod does not exist")
    }
    let pod = podInfo.map { PodDirectory("\(podsDirectory)/\($0.uid)") }
    let inspector: NetworkDiagnosticRunner
    let pool: WorkerPool
    do {
      inspector = NetworkDiagnosticRunner(
        pod: pod, namespace: try pod?.readDesiredState()?.sandbox?.network,
        enforcesPolicies: enforcesPolicies)
      pool = try networkDiagnosticPool ?? WorkerPool(threads: 2)
    } catch {
      throw AgentHTTPError(.internalServerError, "\(error)")
    }
    networkDiagnosticPool = pool
    loop.runInBackground(to: pool) {
      inspector.run(probe.kind)
    } completion: { [server] result in
      server.respond(json: result.json, on: id)
    }
  }

  private func startSession(
    _ purpose: StreamOperation, in pod: PodLogInfo, _ fields: HeaderFields, on id: HTTPStreamID
  ) throws(AgentHTTPError) {
    let connector = PodConnector(
      PodDirectory("\(podsDirectory)/\(pod.uid)"), logLocator: logLocator, loop: loop)
    if case .command(let request) = purpose,
      !connector.runningContainers.contains(request.container)
    {
      throw AgentHTTPError(.internalServerError, "container not found (\"\(request.container)\")")
    }
    let session = try StreamSession(purpose, fields: fields) { Digest.hash($0, .sha1) }
    let connection = StreamSessionRunner(session, connector: connector, logger: logger) {
      [weak self] in
      self?.sessions[id] = nil
    }
    if server.switchProtocols(session.responseHeaders, on: id, to: connection) {
      sessions[id] = connection
    }
  }
}

extension KubeletAPIServer: AgentPortDelegate {
  func received(_ request: HTTPRequest, on stream: HTTPStreamID) {
    let path = request.path.text.split(byte: "/").map(String.init)
    authorizer.authorize(request, path: path, on: stream) { [self] rejection in
      do throws(AgentHTTPError) {
        if let rejection { throw rejection }
        try routeRequest(request, path: path, on: stream)
      } catch {
        server.respond(error.status, text: error.text, on: stream)
      }
    }
  }

  func requestClosed(on stream: HTTPStreamID) {
    authorizer.cancelAuthorization(stream)
    logs?.removeStream(stream)
    systemLogs.cancelDownload(stream)
    volumes?.cancelDownload(stream)
  }

  func requestWritable(on stream: HTTPStreamID) {
    logs?.sendAvailableData(stream)
    systemLogs.sendAvailableData(stream)
    volumes?.sendAvailableData(stream)
  }
}
