public import Base
public import JSON
public import PromQL

/// The `data` of the endpoints under `/api/v1/status`, with the fields that apply to this monitor.
public struct StatusEndpoints: Sendable {
  private let start: WallTime
  private let interval: JSONValue
  private let retention: JSONValue
  private let bytesMax: Int
  private let externalURL: String

  private static let rankingLength = 10

  public init(
    start: WallTime, interval: Duration, retention: Duration, bytesMax: Int, externalURL: String
  ) {
    self.start = start
    self.interval = .string(MillisecondParser.text(ofDuration: interval.milliseconds))
    self.retention = .string(MillisecondParser.text(ofDuration: retention.milliseconds))
    self.bytesMax = bytesMax
    self.externalURL = externalURL
  }

  /// The configuration, which has only its global section, because targets and rules come from
  /// objects.
  public var configuration: JSONValue {
    let file: JSONValue = ["global": ["scrape_interval": interval]]
    return ["yaml": .string(file.yaml)]
  }

  /// The settings, under the names of the Prometheus flags that clients look for.
  public var flags: JSONValue {
    let lookback = MillisecondParser.text(ofDuration: QueryLimits.lookbackMilliseconds)
    return [
      "query.lookback-delta": .string(lookback),
      "query.max-samples": .string("\(QueryLimits().samplesMax)"),
      "storage.tsdb.retention.size": .string("\(bytesMax)B"),
      "storage.tsdb.retention.time": retention, "web.external-url": .string(externalURL),
    ]
  }

  public var runtime: JSONValue {
    ["startTime": .string(start.rfc3339), "storageRetention": retention]
  }

  /// Ranks metrics and labels by their number of series, which shows what uses the memory.
  public static func tsdbStatus(_ head: HeadBlockSummary) -> JSONValue {
    var seriesByPair: [Labels.Pair: Int] = [:]
    for pair in head.series.lazy.flatMap(\.pairs) { seriesByPair[pair, default: 0] += 1 }
    let metrics = seriesByPair.filter { $0.key.name == Labels.metricName }
    let pairs = seriesByPair.keys
    let totals: JSONValue = [
      "numSeries": jsonNumber(head.series.count), "numLabelPairs": jsonNumber(pairs.count),
      "chunkCount": jsonNumber(head.chunkCount), "minTime": jsonNumber(head.times?.lowerBound ?? 0),
      "maxTime": jsonNumber(head.times?.upperBound ?? 0),
    ]
    var page = JSONObject()
    page["headStats"] = totals
    page["seriesCountByMetricName"] = largestTotals(metrics.map { ($0.value, $1) })
    page["labelValueCountByLabelName"] = largestTotals(pairs.map { ($0.name, 1) })
    page["memoryInBytesByLabelName"] = largestTotals(pairs.map { ($0.name, $0.value.utf8.count) })
    page["seriesCountByLabelValuePair"] = largestTotals(
      seriesByPair.map { ("\($0.name)=\($0.value)", $1) })
    return .object(page)
  }

  private static func largestTotals(_ amounts: [(String, Int)]) -> JSONValue {
    let sums = Dictionary(amounts, uniquingKeysWith: +)
    let largest = sums.sorted { ($1.value, $0.key) < ($0.value, $1.key) }.prefix(rankingLength)
    return .array(largest.map { ["name": .string($0.key), "value": jsonNumber($0.value)] })
  }

  private static func jsonNumber(_ value: some BinaryInteger) -> JSONValue {
    .number(JSONNumber(Int64(value)))
  }
}
