import Base
import JSON
import PromQL

extension QueryAPIRequest {
  private static let stepsMax: Int64 = 11_000
  /// The maximum number of samples in a response, which is about 150 MB of JSON.
  private static let responseSamplesMax = 5_000_000

  func runInstantQuery() throws -> Bytes {
    let time = try timeParameter("time", default: now)
    return try Self.body(of: try parseQuery().evaluate(at: time, over: source), at: time)
  }

  /// Serves the URL that an alert links to. Prometheus shows a graph at that URL, but this monitor
  /// returns the values as JSON.
  func runAlertLinkQuery() throws -> Bytes {
    try QueryAPIRequest(parameters: [("query", self["g0.expr"])], now: now, source: source)
      .runInstantQuery()
  }

  func runRangeQuery() throws -> Bytes {
    let (start, end) = (try timeParameter("start"), try timeParameter("end"))
    guard start <= end else {
      throw BadRequest("end", "end timestamp must not be before start time")
    }
    let step = try durationParameter("step")
    guard step > 0 else {
      throw BadRequest(
        "step",
        "zero or negative query resolution step widths are not accepted. Try a positive integer")
    }
    guard (end - start) / step <= Self.stepsMax else {
      throw BadRequest(
        "exceeded maximum resolution of 11,000 points per timeseries. "
          + "Try decreasing the query resolution (?step=XX)")
    }
    let query = try parseQuery()
    guard query.type == .scalar || query.type == .vector else {
      throw BadRequest(
        "invalid expression type \"\(query.type.rawValue)\" for range query, "
          + "must be Scalar or instant Vector")
    }
    let series = try query.evaluate(in: start...end, step: step, over: source)
    return try Self.body(of: .matrix(series), at: end)
  }

  /// Returns an empty list of exemplars, because Grafana requests them. They are not stored, as in
  /// Prometheus with exemplar storage disabled.
  func exemplars() throws(BadRequest) -> JSONValue {
    _ = try parseQuery()
    return []
  }

  private static func body(of result: QueryResult, at time: Int64) throws(QueryEvaluationError)
    -> Bytes
  {
    if case .matrix(let series) = result, series.sampleCount > responseSamplesMax {
      throw .tooManySamples(limit: responseSamplesMax)
    }
    var buffer = ByteBuffer()
    buffer.write(result, at: time)
    return buffer.take()
  }
}
