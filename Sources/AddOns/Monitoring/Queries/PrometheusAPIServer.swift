import Base
import EventLoop
import HTTP
import JSON
import KubeClient
import KubeClientCore
import Linux
import MonitoringCore
import Transport

/// Serves the Prometheus HTTP API to clients inside the cluster. Other clients go through the API
/// server.
final class PrometheusAPIServer: PlainHTTPDelegate {
  typealias Parameters = [(String, String)]

  /// The handlers that return the `data` of a response, by path. They run on the event loop, and
  /// throw for an invalid parameter.
  var handlers: [String: (Parameters) throws -> JSONValue] = [:]
  /// Nil without a cluster.
  var tokens: TokenReviewer?
  var alertmanager: AlertmanagerAPIHandler?
  /// Whether the alerting configuration is still unknown, so that no alerts are evaluated or sent.
  var isLoadingRules: () -> Bool = { false }
  var nodeAddresses: Set<IPAddress> = []
  private(set) var addresses: [SocketAddress] = []
  private let allowedClients: [IPRange]
  private let requiresToken: Bool
  private let queries: QueryQueue
  private let registry: MetricsRegistry
  private var server: HTTPServer?

  /// The permission that a client needs. It is the same as for a request through the API server's
  /// proxy.
  private static let readPermission = AccessPermission(
    "get", "services/proxy", named: "prometheus:9090", in: "keelson-monitoring")
  /// The paths whose response would falsely report health while `isLoadingRules` holds.
  private static let pathsNeedingRules: Set = [
    "/-/ready", "/api/v1/alerts", "/api/v1/rules", "/api/v2/alerts",
  ]
  private static let plainText = "text/plain; version=0.0.4; charset=utf-8"

  init(
    _ settings: MonitorSettings, storage: SeriesStoreRunner, registry: MetricsRegistry,
    loop: EventLoop, logger: Logger
  ) throws {
    allowedClients = settings.allowedClients
    requiresToken = settings.requiresToken
    queries = try QueryQueue(storage: storage, registry: registry, loop: loop, logger: logger)
    self.registry = registry
    let server = HTTPServer(loop: loop, delegate: self, logger: logger)
    self.server = server
    for address in settings.addresses {
      do {
        addresses.append(try server.listen(on: address, settings: ChannelSettings()))
      } catch {
        throw MonitorError.cannotListen(address, error)
      }
    }
  }

  var localURL: String { addresses.first.map { "http://\($0)" } ?? "" }

  func close() { server?.close() }

  func received(_ request: HTTPRequest, on stream: HTTPStreamID) {
    guard isAllowed(request.peer.address.host.address) else {
      let advice = "connect through the API server, or see --allow in 'keelson monitor --help'"
      return sendText(
        .forbidden, "\(request.peer.host) is outside the cluster: \(advice)\n", on: stream)
    }
    guard let target = NamespacedPath(request.path.text) else { return sendNotFound(on: stream) }
    if Self.pathsNeedingRules.contains(target.path), isLoadingRules() {
      let message = "the monitor has not read its rules from the API server; run 'keelson status'"
      return send(QueryAPI.unavailableResponse(message), on: stream)
    }
    if target.path.hasPrefix(bytes: AlertmanagerRequest.pathPrefix) {
      return handleAlertmanagerRequest(request, to: target, on: stream)
    }
    guard ["GET", "HEAD", "POST"].contains(request.method) else {
      return sendText(.methodNotAllowed, "Method Not Allowed\n", on: stream)
    }
    if ["/-/ready", "/-/healthy"].contains(target.path) {
      return sendText(.ok, "ok\n", on: stream)
    }
    guard let namespace = target.namespace else {
      return authorizeReader(request, on: stream) { [self] in
        route(request, to: target, on: stream)
      }
    }
    let query = { [self] in handleQuery(request, to: target, on: stream) }
    guard requiresToken, let tokens else {
      return authorizeReader(request, on: stream, then: query)
    }
    // This is the permission for `kubectl top pods`, which the role `view` includes.
    let permission = AccessPermission("list", "pods", group: "metrics.k8s.io", in: namespace)
    tokens.authorize(request.fields, for: [permission]) { [self] result in
      if case .success = result { return query() }
      authorizeReader(request, on: stream, then: query)
    }
  }

  /// Calls `proceed` if the client may read all metrics, and otherwise rejects the request.
  private func authorizeReader(
    _ request: HTTPRequest, on stream: HTTPStreamID, then proceed: @escaping () -> Void
  ) {
    guard requiresToken else { return proceed() }
    authorize(request, for: Self.readPermission, on: stream) { _ in proceed() }
  }

  /// Calls `proceed` with the user's name if the request's token has the permission, and otherwise
  /// rejects the request.
  private func authorize(
    _ request: HTTPRequest, for permission: AccessPermission, on stream: HTTPStreamID,
    then proceed: @escaping (_ user: String) -> Void
  ) {
    guard let tokens else { return sendNotFound(on: stream) }
    tokens.authorize(request.fields, for: [permission]) { [self] result in
      switch result {
      case .success(let user): proceed(user)
      case .failure(let failure):
        let fields: HeaderFields = [
          "content-type": Bytes(Self.plainText),
          "www-authenticate": #"Basic realm="keelson-monitor""#,
        ]
        server?.respond(
          StatusCode(rawValue: UInt16(failure.status ?? 503)), fields, body: Bytes("\(failure)\n"),
          on: stream)
      }
    }
  }

  private func route(_ request: HTTPRequest, to target: NamespacedPath, on stream: HTTPStreamID) {
    switch target.path {
    case "/":
      sendText(.ok, "This is a Prometheus-compatible API. Try api/v1/query?query=up.\n", on: stream)
    case "/metrics": sendText(.ok, registry.render(), on: stream)
    default: handleQuery(request, to: target, on: stream)
    }
  }

  /// These requests always need a token, because they read and write API objects.
  private func handleAlertmanagerRequest(
    _ request: HTTPRequest, to target: NamespacedPath, on stream: HTTPStreamID
  ) {
    // A browser would add stored credentials to a form that another website posts, but such a form
    // cannot have this content type.
    let isJSON = request.fields["content-type"]?.text.hasPrefix(bytes: "application/json") == true
    guard request.method != "POST" || isJSON else {
      let message = "the content type must be application/json"
      return send(AlertmanagerRequest.failure(415, message), on: stream)
    }
    guard let alertmanager, let parameters = Self.parameters(of: request),
      let call = AlertmanagerRequest(
        method: request.method.text, path: target.path, parameters: parameters, body: request.body,
        namespace: target.namespace)
    else { return sendNotFound(on: stream) }
    let permission = AccessPermission(
      call.verb, "silences", group: "keelson.dev", in: call.namespace)
    authorize(request, for: permission, on: stream) { [self] user in
      alertmanager.handle(call, from: user) { [self] in send($0, on: stream) }
    }
  }

  func requestClosed(on stream: HTTPStreamID) { queries.cancel(stream) }

  private func isAllowed(_ client: IPAddress) -> Bool {
    client.isLoopback || nodeAddresses.contains(client)
      || allowedClients.contains { $0.contains(client) }
  }

  private func handleQuery(
    _ request: HTTPRequest, to target: NamespacedPath, on stream: HTTPStreamID
  ) {
    guard let parameters = Self.parameters(of: request) else {
      return send(QueryAPI.badRequest("a parameter is not percent-encoded UTF-8"), on: stream)
    }
    do {
      // The handlers describe all namespaces.
      if target.namespace == nil, let handler = handlers[target.path] {
        return send(QueryAPI.successResponse(try handler(parameters)), on: stream)
      }
    } catch {
      return send(QueryAPI.badRequest("\(error)"), on: stream)
    }
    queries.submit(target, parameters, for: stream) { [self] response in
      guard let response else { return sendNotFound(on: stream) }
      send(response, as: QueryAPI.contentType(of: target.path), on: stream)
    }
  }

  /// Reads the parameters of a posted form and then those of the URL, as Go does.
  private static func parameters(of request: HTTPRequest) -> Parameters? {
    let isForm = request.fields["content-type"]?.hasPrefix("application/x-www-form-urlencoded")
    let text = Bytes(joining: [isForm == true ? request.body : Bytes(), "&", request.query]).array
    var parameters: Parameters = []
    for pair in text.split(separator: UInt8(ascii: "&")) {
      let sign = pair.firstIndex(of: UInt8(ascii: "=")) ?? pair.endIndex
      guard let name = PercentEncoding.decoded(pair[..<sign], plusIsSpace: true),
        let value = PercentEncoding.decoded(pair[sign...].dropFirst(), plusIsSpace: true)
      else { return nil }
      parameters.append((name, value))
    }
    return parameters
  }

  private func sendNotFound(on stream: HTTPStreamID) {
    sendText(.notFound, "404 page not found\n", on: stream)
  }

  private func sendText(_ status: StatusCode, _ text: String, on stream: HTTPStreamID) {
    send((Int(status.rawValue), Bytes(text)), as: Self.plainText, on: stream)
  }

  private func send(
    _ response: QueryAPI.Response, as type: String = "application/json", on stream: HTTPStreamID
  ) {
    let fields: HeaderFields = ["content-type": Bytes(type), "x-content-type-options": "nosniff"]
    server?.respond(
      StatusCode(rawValue: UInt16(response.status)), fields, body: response.body, on: stream)
  }

  var grpcRejectionMessage: String { "this port only serves the Prometheus HTTP API" }
}
