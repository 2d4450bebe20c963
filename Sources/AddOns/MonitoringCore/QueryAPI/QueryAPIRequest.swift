import Base
import PromQL

/// One request to the query API, with accessors for its parameters.
struct QueryAPIRequest {
  let parameters: [(String, String)]
  let now: Int64
  let source: any SeriesSource

  private static let selectorsMax = 100

  /// The strings that the Go client sends for the minimum and maximum time.
  private static let extremeTimes = [
    "-292273086-05-16T16:47:06Z": QueryLimits.times.lowerBound,
    "292277025-08-18T07:12:54.999999999Z": QueryLimits.times.upperBound,
  ]

  /// A missing parameter is the same as an empty one.
  subscript(name: String) -> String { parameters.first { $0.0 == name }?.1 ?? "" }

  /// Reads seconds since 1970, or RFC 3339, as milliseconds.
  func timeParameter(_ name: String, default fallback: Int64? = nil) throws(BadRequest) -> Int64 {
    let text = self[name]
    if text.isEmpty, let fallback { return fallback }
    if let time = Double(text).flatMap(MillisecondParser.fromSeconds) { return time }
    if let time = WallTime(rfc3339: text)?.milliseconds ?? Self.extremeTimes[text] { return time }
    let prefix = fallback == nil ? "" : "Invalid time value for '\(name)': "
    throw BadRequest(
      name, prefix + "cannot parse \(GoStringFormatting.quoted(text)) to a valid timestamp")
  }

  /// Reads seconds, or a text such as `1m`, as milliseconds.
  func durationParameter(_ name: String) throws(BadRequest) -> Int64 {
    let text = self[name]
    if let duration = Double(text).flatMap(MillisecondParser.fromSeconds) { return duration }
    if let duration = MillisecondParser.parseDuration(text) { return duration }
    throw BadRequest(name, "cannot parse \(GoStringFormatting.quoted(text)) to a valid duration")
  }

  func parseQuery() throws(BadRequest) -> Query {
    do { return try Query(self["query"]) } catch { throw BadRequest("query", error.description) }
  }

  /// Calls `visit` with each `match[]`. Only one selector's patterns are in memory at a time.
  func forEachSelector(_ visit: ([LabelMatcher]) throws -> Void) throws {
    guard selectors.count <= Self.selectorsMax else {
      throw BadRequest("match[]", "more than \(Self.selectorsMax) selectors")
    }
    for text in selectors {
      let matchers: [LabelMatcher]
      do {
        matchers = try Query.matchers(ofSelector: text)
      } catch {
        throw BadRequest("match[]", error.description)
      }
      guard matchers.contains(where: { !$0.accepts("") }) else {
        throw BadRequest("match[]", "match[] must contain at least one non-empty matcher")
      }
      try visit(matchers)
    }
  }

  var selectors: [String] { parameters.filter { $0.0 == "match[]" }.map(\.1) }

  /// Truncates a list to the parameter `limit`, where 0 means no limit.
  func truncatedToLimit<Element>(_ list: [Element]) throws(BadRequest) -> ArraySlice<Element> {
    guard let limit = self["limit"].isEmpty ? 0 : Int(self["limit"]), limit >= 0 else {
      throw BadRequest("limit", "limit must be a non-negative number")
    }
    return list.prefix(limit == 0 ? list.count : limit)
  }
}

/// An error in a request's parameters.
struct BadRequest: Error, CustomStringConvertible {
  let description: String

  init(_ description: String) { self.description = description }

  init(_ parameter: String, _ reason: String) {
    description = "invalid parameter \(GoStringFormatting.quoted(parameter)): \(reason)"
  }
}
