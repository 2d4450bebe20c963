import Base
import JSON
import PromQL

extension QueryAPIRequest {
  func matchingSeries() throws -> JSONValue {
    guard !selectors.isEmpty else { throw BadRequest("no match[] parameter provided") }
    return .array(try truncatedToLimit(try selectedSeries().sorted()).map(JSONValue.init(labels:)))
  }

  func labelNames() throws -> JSONValue {
    try sortedLimitedArray(Set(try selectedSeries().lazy.flatMap(\.pairs).map(\.name)))
  }

  func values(ofLabel escaped: String) throws -> JSONValue {
    let name = Self.unescapedLabelName(escaped) ?? escaped
    return try sortedLimitedArray(Set(try selectedSeries().map { $0[name] }).subtracting([""]))
  }

  private func sortedLimitedArray(_ texts: Set<String>) throws(BadRequest) -> JSONValue {
    .array(try truncatedToLimit(texts.sorted()).map(JSONValue.string))
  }

  /// Returns the series that `match[]` selects or, without it, all series in the time range.
  private func selectedSeries() throws -> [Labels] {
    let start = try timeParameter("start", default: QueryLimits.times.lowerBound)
    let end = try timeParameter("end", default: QueryLimits.times.upperBound)
    guard start <= end else { return [] }
    guard !selectors.isEmpty else { return try source.labels(matching: [], in: start...end) }
    var found: Set<Labels> = []
    try forEachSelector { found.formUnion(try source.labels(matching: $0, in: start...end)) }
    return Array(found)
  }

  /// Decodes an escaped name in a URL path. Clients of Prometheus 3 write the name `a.b_c` as
  /// `U__a_2e_b__c`.
  private static func unescapedLabelName(_ name: String) -> String? {
    guard name.hasPrefix("U__") else { return nil }
    let parts = name.dropFirst(3).split(byte: "_", omittingEmptySubsequences: false)
    var result = ""
    for (index, part) in parts.enumerated() {
      if index.isMultiple(of: 2) {
        result += part
      } else {
        guard let scalar = part.isEmpty ? "_" : UInt32(part, radix: 16).flatMap(Unicode.Scalar.init)
        else { return nil }
        result.unicodeScalars.append(scalar)
      }
    }
    return result
  }
}
