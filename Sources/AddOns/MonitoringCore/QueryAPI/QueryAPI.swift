public import Base
public import JSON
public import PromQL

/// Answers the part of Prometheus' HTTP API that reads samples, as Prometheus 2.42 does.
public enum QueryAPI {
  /// The status is that of HTTP.
  public typealias Response = (status: Int, body: Bytes)

  /// Grafana chooses its requests by the version, so it names the Prometheus whose API this is.
  private static let buildInformation: JSONValue = [
    "version": "2.42.0", "revision": .string("keelson-\(ProductVersion.text)"), "branch": "",
    "buildUser": "", "buildDate": "", "goVersion": "",
  ]

  /// Answers a request, or returns nil if the path is not one of this API.
  ///
  /// The parameters are those of the posted form and of the URL, decoded. The present time counts
  /// milliseconds since 1970. A query may compute for seconds, within `QueryLimits`.
  public static func handle(
    path: String, parameters: [(String, String)], now: Int64, source: some SeriesSource
  ) -> Response? {
    let request = QueryAPIRequest(parameters: parameters, now: now, source: source)
    do {
      return switch path {
      case "/api/v1/query": (200, try request.instantQuery())
      case "/api/v1/query_range": (200, try request.rangeQuery())
      case "/api/v1/query_exemplars": success(try request.exemplars())
      case "/api/v1/format_query": success(.string(try request.query().formatted))
      case "/api/v1/series": success(try request.series())
      case "/api/v1/labels": success(try request.labelNames())
      case "/api/v1/status/buildinfo": success(buildInformation)
      case "/graph": (200, try request.linkedQuery())
      case "/federate": (200, try request.federation())
      default: try labelName(in: path).map { success(try request.values(ofLabel: $0)) }
      }
    } catch let error as BadRequest {
      return badRequest(error.description)
    } catch let error as QueryEvaluationError {
      return failure(422, type: "execution", error.description)
    } catch {
      return failure(500, type: "internal", "\(error)")
    }
  }

  /// Returns the media type of the answers at a path.
  public static func contentType(of path: String) -> String {
    path == "/federate" ? "text/plain; version=0.0.4; charset=utf-8" : "application/json"
  }

  /// Puts data into the envelope that all answers of the API have.
  public static func success(_ data: JSONValue) -> Response {
    let envelope: JSONValue = ["status": "success", "data": data]
    return (200, Bytes(envelope.text()))
  }

  /// Refuses a request whose parameters are wrong.
  public static func badRequest(_ message: String) -> Response {
    failure(400, type: "bad_data", message)
  }

  /// Refuses a request that may be made again later.
  public static func unavailable(_ message: String) -> Response {
    failure(503, type: "unavailable", message)
  }

  /// Puts warnings into an answer's envelope. An answer in plain text has no place for them.
  public static func adding(_ warnings: [String], to response: Response) -> Response {
    guard !warnings.isEmpty, response.body.hasPrefix("{\"") else { return response }
    let start = "{\"warnings\":\(JSONValue.array(warnings.map(JSONValue.string)).text()),"
    return (response.status, Bytes(joining: [Bytes(start), response.body.dropFirst(1)]))
  }

  private static func failure(_ status: Int, type: JSONValue, _ message: String) -> Response {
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
