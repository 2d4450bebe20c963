import Base
import Foundation
import JSON
import MonitoringCore
import PromQL
import Testing

/// One request to Prometheus' API.
struct PrometheusAPIRequest: CustomStringConvertible {
  let path: String
  let parameters: [(String, String)]

  init(_ endpoint: String, _ parameters: KeyValuePairs<String, String> = [:]) {
    path = "/api/v1/" + endpoint
    self.parameters = parameters.map { ($0, $1) }
  }

  /// Times count seconds from the first of the made-up samples.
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

  /// Prometheus promises no order for an instant vector, and often has another one in each run.
  fileprivate var result: JSONValue {
    guard let data = json["data"], let result = data["result"]?.array else { return json }
    let keyed = result.map { (key: $0["metric"]?.text() ?? "", series: $0) }
    return [data["resultType"] ?? .null, .array(keyed.sorted { $0.key < $1.key }.map(\.series))]
  }
}

/// Asks Keelson and Prometheus the same, over the same samples.
enum PrometheusComparison {
  /// The status and the whole JSON are the same.
  case exact
  /// The status, the labels and the times are the same. Values may differ by a billionth of
  /// their size, or of 1 if they are smaller, since sums are taken in another order.
  case rounded

  /// Records an issue for each answer that differs, and returns those of Prometheus.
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
    // A query may fail for several reasons, and either side tells the first that it meets.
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
