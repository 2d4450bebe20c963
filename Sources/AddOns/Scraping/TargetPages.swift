import Base
public import JSON
import Series

/// The `data` of the pages of Prometheus' API that tell of targets.
public struct TargetPages {
  private let scrapers: [Scraper]
  private let parameters: [String: String]

  public init(_ scrapers: [Scraper], parameters: [(String, String)]) {
    self.scrapers = scrapers.sorted {
      ($0.target.pool, $0.target.labels) < ($1.target.pool, $1.target.labels)
    }
    self.parameters = Dictionary(parameters.filter { !$1.isEmpty }) { first, _ in first }
  }

  /// This is `/api/v1/targets`. Targets that relabeling has dropped are not remembered.
  public var targets: JSONValue {
    let shown = scrapers.filter {
      parameters["state"] != "dropped" && [nil, $0.target.pool].contains(parameters["scrapePool"])
    }
    return ["activeTargets": .array(shown.map(Self.entry)), "droppedTargets": []]
  }

  /// This is `/api/v1/metadata`.
  public var metadata: JSONValue {
    var found: [String: [MetricMetadata]] = [:]
    for scraper in scrapers {
      for (name, entry) in scraper.metadata where [nil, name].contains(parameters["metric"]) {
        if found[name]?.contains(entry) != true { found[name, default: []].append(entry) }
      }
    }
    let limit = parameters["limit"].flatMap { UInt32($0) } ?? .max
    let members = found.sorted { $0.key < $1.key }.prefix(Int(limit)).map { name, entries in
      JSONObject.Member(name: name, value: .array(entries.map(Self.entry)))
    }
    return .object(JSONObject(distinct: members))
  }

  private static func entry(_ metadata: MetricMetadata) -> JSONValue {
    [
      "type": .string(metadata.type), "help": .string(metadata.help),
      "unit": .string(metadata.unit),
    ]
  }

  private static func entry(_ scraper: Scraper) -> JSONValue {
    let (target, last) = (scraper.target, scraper.lastScrape)
    let members = target.labels.pairs.map {
      JSONObject.Member(name: $0.name, value: .string($0.value))
    }
    let labels = JSONValue.object(JSONObject(distinct: members))
    let url = JSONValue.string(target.source.description)
    let health = last.map { $0.failure == nil ? "up" : "down" } ?? "unknown"
    let time = last.map { WallTime(milliseconds: $0.time).rfc3339Micro } ?? "0001-01-01T00:00:00Z"
    let seconds = last.flatMap { JSONNumber($0.seconds) }.map(JSONValue.number) ?? 0
    return [
      "discoveredLabels": labels, "labels": labels, "scrapePool": .string(target.pool),
      "scrapeUrl": url, "globalUrl": url, "health": .string(health),
      "lastError": .string(last?.failure?.description ?? ""), "lastScrape": .string(time),
      "lastScrapeDuration": seconds, "scrapeInterval": text(target.settings.interval),
      "scrapeTimeout": text(target.settings.effectiveTimeout),
    ]
  }

  private static func text(_ duration: Duration) -> JSONValue {
    let milliseconds = duration.milliseconds
    return .string(milliseconds % 1000 == 0 ? "\(milliseconds / 1000)s" : "\(milliseconds)ms")
  }
}
