public import Base
import JSON
public import Objects

/// Collects a running pod's events and peak usage, so that they can be saved when it is deleted.
public struct PodHistory: Equatable, Sendable {
  /// The events, most recently seen last.
  public private(set) var events: [DeletedPod.Event] = []
  public private(set) var peaks: [String: ResourceUsage] = [:]

  static let eventsMax = 50
  private static let format: JSONValue = "keelson.pod-history/1"

  public init() {}

  /// Records an event. Over the limit, the oldest event with the most frequent reason is dropped,
  /// so that a probe with varying output does not evict all other events.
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

  /// Updates the container's CPU and memory peaks independently.
  public mutating func add(_ usage: ResourceUsage, of container: String) {
    let peak = peaks[container] ?? .zero
    peaks[container] = ResourceUsage(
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

  /// A file that is corrupt or of another format results in an empty history.
  public init(file: Bytes) {
    guard let json = try? JSONValue(parsing: file), json["format"] == Self.format else { return }
    events = json[list: "events"].compactMap { DeletedPod.Event($0) }
    for peak in json["peaks"]?.object?.members ?? [] {
      peaks[peak.name] = ResourceUsage(peak.value)
    }
  }
}
