public import Base
import JSON
public import Objects

/// Gathers a living pod's events and peaks of use, which nothing else on its node remembers.
public struct PodHistory: Equatable, Sendable {
  /// The event that was seen last comes last.
  public private(set) var events: [DeletedPod.Event] = []
  /// The keys are the containers' names.
  public private(set) var peaks: [String: Usage] = [:]

  static let eventsMax = 50
  private static let format: JSONValue = "keelson.pod-history/1"

  public init() {}

  /// Counts an event. Past the limit, the oldest event of the most frequent reason goes, so that a
  /// probe whose output varies does not push out all others.
  public mutating func add(_ event: DeletedPod.Event) {
    var event = event
    if let index = events.firstIndex(where: event.isDuplicate) {
      event.count += events.remove(at: index).count
    }
    events.append(event)
    guard events.count > Self.eventsMax else { return }
    let counts = Dictionary(events.map { ($0.reason, 1) }, uniquingKeysWith: +)
    let highestCount = counts.values.max()
    events.remove(at: events.firstIndex { counts[$0.reason] == highestCount } ?? 0)
  }

  /// Raises the container's peaks of CPU and of memory, each by itself.
  public mutating func add(_ usage: Usage, of container: String) {
    let peak = peaks[container] ?? .zero
    peaks[container] = Usage(
      cpuNanocores: max(peak.cpuNanocores, usage.cpuNanocores),
      memoryBytes: max(peak.memoryBytes, usage.memoryBytes))
  }

  public var file: Bytes {
    var peakObject = JSONObject()
    for name in peaks.keys.sorted() { peakObject[name] = peaks[name]?.json }
    let json: JSONValue = [
      "format": Self.format, "events": .array(events.map(\.json)), "peaks": .object(peakObject),
    ]
    return Bytes(json.text() + "\n")
  }

  /// A file that is damaged or of another format gives an empty history.
  public init(file: Bytes) {
    guard let json = try? JSONValue(parsing: file), json["format"] == Self.format else { return }
    events = json[list: "events"].compactMap { DeletedPod.Event($0) }
    for peak in json["peaks"]?.object?.members ?? [] { peaks[peak.name] = Usage(peak.value) }
  }
}
