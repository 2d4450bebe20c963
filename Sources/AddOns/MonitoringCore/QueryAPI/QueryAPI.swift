public import Base
public import JSON
public import PromQL

/// Serves the part of the Prometheus HTTP API that reads samples, as Prometheus 2.42 does.
public enum QueryAPI {
  /// An HTTP status and body.
  public typealias Response = (status: Int, body: Bytes)

  /// Reports the Prometheus version whose API is implemented, because Grafana chooses its requests
  /// by the version.
  private static let buildInformation: JSONValue = [
    "version": "2.42.0", "revision": .string("keelson-\(ProductVersion.text)"), "branch": "",
    "buildUser": "", "buildDate": "", "goVersion": "",
  ]

  /// Handles a request, or returns nil if the path is not part of this API.
  ///
  /// `parameters` are the decoded parameters of the posted form and of the URL. `now` is in
  /// milliseconds since 1970. A query may run for seconds, within `QueryLimits`.
  public static func handle(
    path: String, parameters: [(String, String)], now: Int64, source: some SeriesSource
  ) -> Response? {
    let request = QueryAPIRequest(parameters: parameters, now: now, source: source)
    do {
      return switch path {
      case "/api/v1/query": (200, try request.runInstantQuery())
      case "/api/v1/query_range": (200, try request.runRangeQuery())
      case "/api/v1/query_exemplars": successResponse(try request.exemplars())
      case "/api/v1/format_query": successResponse(.string(try request.parseQuery().formatted))
      case "/api/v1/series": successResponse(try request.matchingSeries())
      case "/api/v1/labels": successResponse(try request.labelNames())
      case "/api/v1/status/buildinfo": successResponse(buildInformation)
      case "/graph": (200, try request.runAlertLinkQuery())
      case "/federate": (200, try request.federationResponse())
      default: try labelName(in: path).map { successResponse(try request.values(ofLabel: $0)) }
      }
    } catch let error as BadRequest {
      return badRequest(error.description)
    } catch let error as QueryEvaluationError {
      return errorResponse(422, type: "execution", error.description)
    } catch {
      return errorResponse(500, type: "internal", "\(error)")
    }
  }

  public static func contentType(of path: String) -> String {
    path == "/federate" ? "text/plain; version=0.0.4; charset=utf-8" : "application/json"
  }

  public static func successResponse(_ data: JSONValue) -> Response {
    let envelope: JSONValue = ["status": "success", "data": data]
    return (200, Bytes(envelope.text()))
  }

  public static func badRequest(_ message: String) -> Response {
    errorResponse(400, type: "bad_data", message)
  }

  /// Returns the response for a request that may be retried later.
  public static func unavailableResponse(_ message: String) -> Response {
    errorResponse(503, type: "unavailable", message)
  }

  /// Adds warnings to a response's envelope. A plain-text response is returned unchanged.
  public static func addingWarnings(_ warnings: [String], to response: Response) -> Response {
    guard !warnings.isEmpty, response.body.hasPrefix("{\"") else { return response }
    let start = "{\"warnings\":\(JSONValue.array(warnings.map(JSONValue.string)).text()),"
    return (response.status, Bytes(joining: [Bytes(start), response.body.dropFirst(1)]))
  }

  private static func errorResponse(_ status: Int, type: JSONValue, _ message: String) -> Response {
    let envelope: JSONValue = ["status": "error", "errorType": type, "error": .string(message)]
    return (status, Bytes(envelope.text()))
  }

  private static func labelName(in path: String) -> String? {
    let parts = path.split(byte: "/")
    guard parts.count == 5, parts.starts(with: ["api", "v1", "label"]), parts[4] == "values" else {
      return nil
    }
    return String(parts[3])
  }
}
