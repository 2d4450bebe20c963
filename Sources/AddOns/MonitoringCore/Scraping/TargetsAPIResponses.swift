import Base
public import JSON
public import PromQL

/// The `data` of the Prometheus API endpoints that describe targets.
public struct TargetsAPIResponses {
  private let scrapers: [Scraper]
  private let parameters: [String: String]

  private static let entriesMax = 100_000

  public init(_ scrapers: [Scraper], parameters: [(String, String)]) {
    self.scrapers = scrapers.sorted {
      ($0.target.pool, $0.target.labels) < ($1.target.pool, $1.target.labels)
    }
    self.parameters = Dictionary(parameters.filter { !$1.isEmpty }) { first, _ in first }
  }

  /// The data of `/api/v1/targets`. Targets that relabeling has dropped are not recorded.
  public var targets: JSONValue {
    let shown = scrapers.filter {
      parameters["state"] != "dropped" && [nil, $0.target.pool].contains(parameters["scrapePool"])
    }
    return ["activeTargets": .array(shown.map(Self.targetJSON)), "droppedTargets": []]
  }

  /// The data of `/api/v1/metadata`.
  public var metadata: JSONValue {
    var found: [String: [MetricMetadata]] = [:]
    for scraper in scrapers {
      for (name, entry) in scraper.metadata where [nil, name].contains(parameters["metric"]) {
        if found[name]?.contains(entry) != true { found[name, default: []].append(entry) }
      }
    }
    let members = found.sortedByKey.prefix(limit).map { name, entries in
      JSONObject.Member(name: name, value: .array(entries.map { .object(Self.fields(of: $0)) }))
    }
    return .object(JSONObject(distinct: members))
  }

  /// Returns `/api/v1/targets/metadata` for the targets whose labels all matchers accept.
  public func metadata(ofTargets matchers: [LabelMatcher]) -> JSONValue {
    var entries: [JSONValue] = []
    for scraper in scrapers where entries.count < limit {
      let labels = scraper.target.labels
      guard matchers.allSatisfy({ $0.accepts(labels[$0.name]) }) else { continue }
      let target = JSONValue(labels: labels)
      let selected = scraper.metadata.filter { [nil, $0.key].contains(parameters["metric"]) }
      for (name, metadata) in selected.sortedByKey {
        var entry = Self.fields(of: metadata)
        entry["target"] = target
        if parameters["metric"] == nil { entry["metric"] = .string(name) }
        entries.append(.object(entry))
      }
    }
    return .array(Array(entries.prefix(limit)))
  }

  private var limit: Int {
    min(Int(parameters["limit"].flatMap { UInt32($0) } ?? .max), Self.entriesMax)
  }

  private static func fields(of metadata: MetricMetadata) -> JSONObject {
    var fields = JSONObject()
    fields["type"] = .string(metadata.type)
    fields["help"] = .string(metadata.help)
    fields["unit"] = .string(metadata.unit)
    return fields
  }

  private static func targetJSON(_ scraper: Scraper) -> JSONValue {
    let (target, last) = (scraper.target, scraper.lastScrape)
    let labels = JSONValue(labels: target.labels)
    let url = JSONValue.string(target.source.description)
    let health = last.map { $0.failure == nil ? "up" : "down" } ?? "unknown"
    let time = last.map { WallTime(milliseconds: $0.time).rfc3339Micro } ?? "0001-01-01T00:00:00Z"
    let seconds = last.flatMap { JSONNumber($0.seconds) }.map(JSONValue.number) ?? 0
    return [
      "discoveredLabels": labels, "labels": labels, "scrapePool": .string(target.pool),
      "scrapeUrl": url, "globalUrl": url, "health": .string(health),
      "lastError": .string(last?.failure?.description ?? ""), "lastScrape": .string(time),
      "lastScrapeDuration": seconds, "scrapeInterval": durationJSON(target.settings.interval),
      "scrapeTimeout": durationJSON(target.settings.effectiveTimeout),
    ]
  }

  private static func durationJSON(_ duration: Duration) -> JSONValue {
    let milliseconds = duration.milliseconds
    return .string(milliseconds % 1000 == 0 ? "\(milliseconds / 1000)s" : "\(milliseconds)ms")
  }
}
