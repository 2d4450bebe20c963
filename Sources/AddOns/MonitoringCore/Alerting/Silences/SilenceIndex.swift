import JSON
import PromQL

/// The valid Silences of all namespaces. Times are in milliseconds since 1970.
struct SilenceIndex {
  private var objects = ParsedObjectCache<Silence?>()
  /// The silences that had not expired at the last update, by namespace.
  private var unexpired: [String: [Silence]] = [:]
  /// The IDs of the silences that exceed their namespace's limit.
  private var ignored: Set<String> = []

  /// The maximum number of pending and active silences in a namespace.
  static let countMax = 200
  /// How long an expired silence is retained. It is Alertmanager's default.
  private static let retentionMilliseconds: Int64 = 120 * 3_600_000

  private var all: [Silence] { objects.values.compactMap(\.self) }

  /// Replaces the silences, and returns a warning for each that is newly ignored.
  mutating func update(_ listed: [JSONValue], now: Int64) -> [AlertingWarning] {
    let warnings = objects.update(listed, by: Self.parse).warnings
    let (applied, excess) = Self.applyLimit(to: all, now: now)
    let unreported = excess.filter { !ignored.contains($0.id) }
    unexpired = applied
    ignored = Set(excess.map(\.id))
    let message =
      "the namespace already has \(Self.countMax) silences. This silence is ignored until one of "
      + "them is deleted."
    return warnings
      + unreported.prefix(AlertingWarning.countMax).map {
        AlertingWarning(origin: $0.origin, reason: .invalid, message: message)
      }
  }

  /// Splits the unexpired silences into those that apply, by namespace, and those beyond the limit.
  static func applyLimit(to silences: [Silence], now: Int64) -> (
    applied: [String: [Silence]], excess: [Silence]
  ) {
    let oldestFirst = silences.filter { $0.state(at: now) != .expired }
      .sorted { ($0.startsAt, $0.id) < ($1.startsAt, $1.id) }
    let byNamespace = Dictionary(grouping: oldestFirst, by: \.origin.namespace)
    return (
      byNamespace.mapValues { Array($0.prefix(countMax)) },
      byNamespace.valuesByKey.flatMap { $0.dropFirst(countMax) }
    )
  }

  /// Returns the active silences that match an alert. Those of a namespace apply only to the alerts
  /// that an AlertmanagerConfig in that namespace would receive.
  func silences(of labels: Labels, from rule: SourceObjectReference, now: Int64) -> [Silence] {
    let namespaces: Set = [
      labels["namespace"], rule.namespace, SourceObjectReference.privilegedNamespace,
    ]
    return namespaces.sorted().flatMap { namespace in
      unexpired[namespace, default: []].filter {
        $0.state(at: now) == .active && $0.matches(labels)
      }
    }
  }

  /// Returns the next time at which a silence starts or ends.
  func nextChange(after now: Int64) -> Int64? {
    unexpired.values.joined().flatMap { [$0.startsAt, $0.endsAt] }.filter { $0 > now }.min()
  }

  /// Returns the silences whose retention period is over.
  func obsoleteSilences(now: Int64) -> [Silence] {
    all.filter { now - $0.endsAt >= Self.retentionMilliseconds }
  }

  private static func parse(_ object: JSONValue, errors: inout [JSONFieldError]) -> Silence? {
    do {
      return try Silence(object)
    } catch {
      errors.append(error.appendingExplanation("This silence is ignored"))
      return nil
    }
  }
}
