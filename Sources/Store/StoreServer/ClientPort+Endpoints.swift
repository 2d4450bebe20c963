import Base
import EventLoop
import HTTP
import Transport

/// The HTTP endpoints for health, version and metrics.
extension ClientPort {
  /// Serves a request on the client port or the metrics port. `cors` is added to the response.
  func serveHTTPEndpoint(_ request: HTTPRequest, cors: HeaderFields, on stream: HTTPStreamID) {
    let path = request.path.text
    let health = HealthRequest(path: path, query: request.query.text)
    func respond(_ status: UInt16, _ type: String, _ body: String, fields: HeaderFields = cors) {
      send(PlainHTTPResponse(status: status, contentType: type, body: body), fields, on: stream)
    }
    guard health != nil || path == "/version" || path == "/metrics" else {
      return respond(404, PlainHTTPResponse.text, "404 page not found\n")
    }
    guard request.method == "GET" else {
      var fields = cors
      fields.append("allow", "GET")
      return respond(405, PlainHTTPResponse.text, "Method Not Allowed\n", fields: fields)
    }
    guard let owner else { return }
    if let health {
      let type = path.hasPrefix(bytes: "/livez") ? "livez" : "readyz"
      return startHealthProbe(.http(stream, cors: cors, type: type), health)
    }
    guard path == "/version" else {
      return respond(200, "text/plain; version=0.0.4; charset=utf-8", owner.metricsPage)
    }
    let version = owner.version
    let cluster = version.split(byte: ".").prefix(2).joined(separator: ".") + ".0"
    respond(
      200, PlainHTTPResponse.json,
      "{\"etcdserver\":\"\(version)\",\"etcdcluster\":\"\(cluster)\",\"storage\":\"\(cluster)\"}")
  }

  func send(_ response: PlainHTTPResponse, _ fields: HeaderFields, on stream: HTTPStreamID) {
    var fields = fields
    fields.append(FieldName.contentType, Bytes(response.contentType))
    server(of: stream)?.respond(
      StatusCode(rawValue: response.status), fields, body: Bytes(response.body), on: stream)
  }

  /// Rejects a request whose host is not in `--host-whitelist`.
  func rejectHost(of request: HTTPRequest, on stream: HTTPStreamID) {
    let host = GatewayOptions.host(in: request.authority).text
    logger.warn(
      "rejecting HTTP request to prevent DNS rebinding attacks",
      ["host": String(host.prefix(255)), "client": request.peer.host])
    let body = """
      The request's Host header is not allowed. This check prevents DNS rebinding attacks.
      Add the host name to --host-whitelist, or connect with TLS.

      """
    send(.plainText(421, body), [:], on: stream)
  }
}
