import Base
import Foundation
import JSON
import MonitoringCore
import PromQL
import Testing

/// One request to Prometheus' API.
struct Question: CustomStringConvertible {
  let path: String
  let parameters: [(String, String)]

  init(_ endpoint: String, _ parameters: KeyValuePairs<String, String> = [:]) {
    path = "/api/v1/" + endpoint
    self.parameters = parameters.map { ($0, $1) }
  }

  /// Times count seconds from the first of the made-up samples.
  static func instant(_ query: String, at time: Double = 1500) -> Question {
    Question("query", ["query": query, "time": MadeUpSeries.time(time)])
  }

  static func range(_ query: String, from start: Double = 0, step: Double = 135) -> Question {
    let (start, end) = (MadeUpSeries.time(start), MadeUpSeries.time(start + 20 * step))
    return Question("query_range", ["query": query, "start": start, "end": end, "step": "\(step)"])
  }

  var target: String {
    func escaped(_ text: String) -> String {
      text.addingPercentEncoding(withAllowedCharacters: .alphanumerics) ?? text
    }
    return path + "?" + parameters.map { "\(escaped($0))=\(escaped($1))" }.joined(separator: "&")
  }

  var description: String { parameters.reduce(path) { "\($0) \($1.0)=\($1.1)" } }
}

struct Answer {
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
enum Comparison {
  /// The status and the whole JSON are the same.
  case exact
  /// The status, the labels and the times are the same. Values may differ by a billionth of
  /// their size, or of 1 if they are smaller, since sums are taken in another order.
  case rounded

  /// Records an issue for each answer that differs, and returns those of Prometheus.
  @discardableResult
  func run(_ questions: [Question], over series: [TimeSeries]) throws -> [Answer] {
    let answers = try RealPrometheus(holding: series).answers(to: questions)
    for (question, real) in zip(questions, answers) {
      let (status, body) = try #require(
        QueryAPI.answer(
          path: question.path, parameters: question.parameters, now: 0, source: series))
      if let (own, real) = difference(try Answer(status: status, body: body), real) {
        Issue.record(
          "\(question)\nKeelson:    \(own.text().prefix(400))\nPrometheus: \(real.text().prefix(400))"
        )
      }
    }
    return answers
  }

  private func difference(_ own: Answer, _ real: Answer) -> (JSONValue, JSONValue)? {
    guard own.status == real.status else { return (own.json, real.json) }
    if self == .exact { return own.json == real.json ? nil : (own.json, real.json) }
    // A query may fail for several reasons, and either side tells the first that it meets.
    return real.status == 200 ? difference(own.result, real.result) : nil
  }

  private func difference(_ own: JSONValue, _ real: JSONValue) -> (JSONValue, JSONValue)? {
    if own == real { return nil }
    if let (ownTime, ownValue) = sample(own), let (realTime, realValue) = sample(real) {
      let isClose = abs(ownValue - realValue) <= 1e-9 * max(1, min(abs(ownValue), abs(realValue)))
      return ownTime == realTime && isClose && realValue.isFinite ? nil : (own, real)
    }
    if let labels = own["metric"], labels == real["metric"] {
      let name = real["value"] == nil ? "values" : "value"
      return difference(own[name] ?? .null, real[name] ?? .null)
    }
    guard let ownList = own.array, let realList = real.array, ownList.count == realList.count else {
      return (own, real)
    }
    return zip(ownList, realList).compactMap(difference).first
  }

  private func sample(_ pair: JSONValue) -> (time: JSONNumber, value: Double)? {
    guard case .number(let time) = pair[0], let text = pair[1]?.string else { return nil }
    return Double(text).map { (time, $0) }
  }
}
