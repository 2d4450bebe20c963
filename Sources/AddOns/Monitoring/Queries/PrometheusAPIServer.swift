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
  var tokens: TokenReviewer?
  var nodeAddresses: Set<IPAddress> = []
  private(set) var addresses: [SocketAddress] = []
  private let allowedClients: [IPRange]
  private let queries: QueryQueue
  private let registry: MetricsRegistry
  private var server: HTTPServer?

  /// The permission that a client needs. It is the same as for a request through the API server's
  /// proxy.
  private static let readPermission = AccessPermission(
    "get", "services/proxy", named: "prometheus:9090", in: "keelson-monitoring")
  private static let plainText = "text/plain; version=0.0.4; charset=utf-8"

  init(
    _ settings: MonitorSettings, storage: SeriesStoreRunner, registry: MetricsRegistry,
    loop: EventLoop, logger: Logger
  ) throws {
    allowedClients = settings.allowedClients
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
      let advice = "connect through the API server, or see --allow in 'keelson help monitoring'"
      return sendText(
        .forbidden, "\(request.peer.host) is outside the cluster: \(advice)\n", on: stream)
    }
    guard ["GET", "HEAD", "POST"].contains(request.method) else {
      return sendText(.methodNotAllowed, "Method Not Allowed\n", on: stream)
    }
    if ["/-/ready", "/-/healthy"].contains(request.path.text) {
      return sendText(.ok, "ok\n", on: stream)
    }
    guard let tokens else { return route(request, on: stream) }
    tokens.authorize(request.fields, for: [Self.readPermission]) { [self] result in
      guard case .failure(let failure) = result else { return route(request, on: stream) }
      let fields: HeaderFields = [
        "content-type": Bytes(Self.plainText),
        "www-authenticate": #"Basic realm="keelson-monitor""#,
      ]
      server?.respond(
        StatusCode(rawValue: UInt16(failure.status ?? 503)), fields, body: Bytes("\(failure)\n"),
        on: stream)
    }
  }

  private func route(_ request: HTTPRequest, on stream: HTTPStreamID) {
    switch request.path.text {
    case "/":
      sendText(.ok, "This is a Prometheus-compatible API. Try api/v1/query?query=up.\n", on: stream)
    case "/metrics": sendText(.ok, registry.render(), on: stream)
    case let path: handleQuery(request, at: path, on: stream)
    }
  }

  func requestClosed(on stream: HTTPStreamID) { queries.cancel(stream) }

  private func isAllowed(_ client: IPAddress) -> Bool {
    client.isLoopback || nodeAddresses.contains(client)
      || allowedClients.contains { $0.contains(client) }
  }

  private func handleQuery(_ request: HTTPRequest, at path: String, on stream: HTTPStreamID) {
    guard let parameters = Self.parameters(of: request) else {
      return send(QueryAPI.badRequest("a parameter is not percent-encoded UTF-8"), on: stream)
    }
    do {
      if let handler = handlers[path] {
        return send(QueryAPI.successResponse(try handler(parameters)), on: stream)
      }
    } catch {
      return send(QueryAPI.badRequest("\(error)"), on: stream)
    }
    queries.submit(path, parameters, for: stream) { [self] response in
      guard let response else { return sendText(.notFound, "404 page not found\n", on: stream) }
      send(response, as: QueryAPI.contentType(of: path), on: stream)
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
