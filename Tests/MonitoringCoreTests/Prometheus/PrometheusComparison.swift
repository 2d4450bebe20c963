import Base
import Foundation
import JSON
import MonitoringCore
import PromQL
import Testing

/// A request to the Prometheus HTTP API.
struct PrometheusAPIRequest: CustomStringConvertible {
  let path: String
  let parameters: [(String, String)]

  init(_ endpoint: String, _ parameters: KeyValuePairs<String, String> = [:]) {
    path = "/api/v1/" + endpoint
    self.parameters = parameters.map { ($0, $1) }
  }

  /// Returns an instant query. Times are in seconds since the first synthetic sample.
  static func instant(_ query: String, at time: Double = 1500) -> PrometheusAPIRequest {
    PrometheusAPIRequest("query", ["query": query, "time": SyntheticSeries.time(time)])
  }

  static func range(_ query: String, from start: Double = 0, step: Double = 135)
    -> PrometheusAPIRequest
  {
    let (start, end) = (SyntheticSeries.time(start), SyntheticSeries.time(start + 20 * step))
    return PrometheusAPIRequest(
      "query_range", ["query": query, "start": start, "end": end, "step": "\(step)"])
  }

  var target: String {
    func escaped(_ text: String) -> String {
      text.addingPercentEncoding(withAllowedCharacters: .alphanumerics) ?? text
    }
    return path + "?" + parameters.map { "\(escaped($0))=\(escaped($1))" }.joined(separator: "&")
  }

  var description: String { parameters.reduce(path) { "\($0) \($1.0)=\($1.1)" } }
}

struct PrometheusAPIResponse {
  let status: Int
  let json: JSONValue

  init(status: Int, body: Bytes) throws {
    self.status = status
    json = try JSONValue(parsing: body)
  }

  var hasData: Bool { (json["data"]?["result"] ?? json["data"])?.array?.isEmpty == false }

  /// The result in sorted order. Prometheus does not guarantee the order of an instant vector, and
  /// it often varies between runs.
  fileprivate var result: JSONValue {
    guard let data = json["data"], let result = data["result"]?.array else { return json }
    let keyed = result.map { (key: $0["metric"]?.text() ?? "", series: $0) }
    return [data["resultType"] ?? .null, .array(keyed.sorted { $0.key < $1.key }.map(\.series))]
  }
}

/// Sends the same requests to Keelson and Prometheus over the same samples, and compares the
/// responses.
enum PrometheusComparison {
  /// The status and the complete JSON body must be equal.
  case exact
  /// The status, labels and timestamps must be equal. Values may differ by 1e-9 (relative, or
  /// absolute below 1), because the summation order differs.
  case rounded

  /// Records an issue for each response that differs, and returns the Prometheus responses.
  @discardableResult
  func run(_ requests: [PrometheusAPIRequest], over series: [TimeSeries]) throws
    -> [PrometheusAPIResponse]
  {
    let responses = try PrometheusProcess(loading: series).responses(to: requests)
    for (request, expected) in zip(requests, responses) {
      let (status, body) = try #require(
        QueryAPI.handle(
          path: request.path, parameters: request.parameters, now: 0, source: series))
      if let (actual, expected) = difference(
        try PrometheusAPIResponse(status: status, body: body), expected)
      {
        Issue.record(
          "\(request)\nKeelson:    \(actual.text().prefix(400))\nPrometheus: \(expected.text().prefix(400))"
        )
      }
    }
    return responses
  }

  private func difference(_ actual: PrometheusAPIResponse, _ expected: PrometheusAPIResponse) -> (
    JSONValue, JSONValue
  )? {
    guard actual.status == expected.status else { return (actual.json, expected.json) }
    if self == .exact { return actual.json == expected.json ? nil : (actual.json, expected.json) }
    // A query may fail for several reasons, and each side reports the first one it finds.
    return expected.status == 200 ? difference(actual.result, expected.result) : nil
  }

  private func difference(_ actual: JSONValue, _ expected: JSONValue) -> (JSONValue, JSONValue)? {
    if actual == expected { return nil }
    if let (actualTime, actualValue) = sample(actual),
      let (expectedTime, expectedValue) = sample(expected)
    {
      let isClose =
        abs(actualValue - expectedValue) <= 1e-9 * max(1, min(abs(actualValue), abs(expectedValue)))
      return actualTime == expectedTime && isClose && expectedValue.isFinite
        ? nil : (actual, expected)
    }
    if let labels = actual["metric"], labels == expected["metric"] {
      let name = expected["value"] == nil ? "values" : "value"
      return difference(actual[name] ?? .null, expected[name] ?? .null)
    }
    guard let ownList = actual.array, let realList = expected.array, ownList.count == realList.count
    else {
      return (actual, expected)
    }
    return zip(ownList, realList).compactMap(difference).first
  }

  private func sample(_ pair: JSONValue) -> (time: JSONNumber, value: Double)? {
    guard case .number(let time) = pair[0], let text = pair[1]?.string else { return nil }
    return Double(text).map { (time, $0) }
  }
}
