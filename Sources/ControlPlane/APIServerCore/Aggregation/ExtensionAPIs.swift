import Base
import JSON
import Objects
import ReconcilerKit

/// The cluster's extension APIs, with the results of this API server's checks.
///
/// An API is checked when its APIService, Service or endpoints change, and also periodically,
/// because no event reports a server that hangs.
struct ExtensionAPIs: Sendable {
  static let interval = Duration.seconds(10)
  private static let retries = Backoff(first: .milliseconds(500), longest: interval)

  private(set) var apis: [ExtensionAPI.Name: ExtensionAPI] = [:]
  /// The cached discovery documents that include these APIs. The cache is cleared when an API
  /// changes.
  private(set) var documents = ExtensionDiscovery.Cache([:])
  private var schedules: [ExtensionAPI.Name: CheckSchedule] = [:]

  private struct CheckSchedule: Sendable {
    /// When the next check is due, or nil while a check is in flight and nothing has changed since
    /// it started.
    var due: Instant?
    var isChecking = false
    var failures = 0
  }

  private static let kind: Kind = {
    guard let kind = Kind.storedKind(plural: "apiservices") else {
      preconditionFailure("APIService is a stored kind")
    }
    return kind
  }()

  static func apiService(of name: ExtensionAPI.Name, in view: ClusterView) -> StoredObject? {
    view[ObjectKey(kind, name: "\(name.version).\(name.group)")]
  }

  // MARK: - Cache changes

  /// Applies object changes. Returns the APIServices that lost their Service and are now local.
  mutating func apply(_ changes: [ObjectChange], now: Instant) -> [StoredObject] {
    var local: [StoredObject] = []
    for change in changes {
      guard let object = change.new ?? change.old, let key = object.objectKey else { continue }
      guard key.kind == Self.kind else {
        if !apis.isEmpty { scheduleImmediateCheck(for: object, key, now: now) }
        continue
      }
      let old = change.old.flatMap(ExtensionAPI.Spec.init)
      let new = change.new.flatMap(ExtensionAPI.Spec.init)
      guard old != new else { continue }
      documents = ExtensionDiscovery.Cache([:])
      if let old { (apis[old.name], schedules[old.name]) = (nil, nil) }
      if let new {
        (apis[new.name], schedules[new.name]) = (ExtensionAPI(spec: new), CheckSchedule(due: now))
      }
      if new == nil, let stored = change.new { local.append(stored) }
    }
    return local
  }

  private mutating func scheduleImmediateCheck(
    for object: StoredObject, _ key: ObjectKey, now: Instant
  ) {
    guard key.kind == .service || key.kind == .endpoints || key.kind == .endpointSlice else {
      return
    }
    for (name, api) in apis where api.spec.service.namespace == key.namespace {
      let service =
        key.kind == .endpointSlice ? object.meta.labels["kubernetes.io/service-name"] : key.name
      if service == api.spec.service.name { schedules[name]?.due = now }
    }
  }

  // MARK: - Checks

  var nextDue: Instant? {
    schedules.isEmpty ? nil : schedules.values.compactMap { $0.isChecking ? nil : $0.due }.min()
  }

  /// Returns the APIs that are due for a check. The caller must call `finishCheck` for each one.
  mutating func startDueChecks(now: Instant) -> [ExtensionAPI] {
    guard let first = nextDue, first <= now else { return [] }
    let due = schedules.filter { !$1.isChecking && $1.due.map { $0 <= now } == true }.keys.sorted()
    for name in due {
      schedules[name]?.due = nil
      schedules[name]?.isChecking = true
    }
    return due.compactMap { apis[$0] }
  }

  /// Returns nil if the APIService has changed in the meantime.
  mutating func finishCheck(
    _ spec: ExtensionAPI.Spec, now: Instant, random: inout PRNG,
    _ update: (inout ExtensionAPI) -> Void
  ) -> APIServiceAvailability? {
    guard let old = apis[spec.name], old.spec == spec, var schedule = schedules[spec.name] else {
      return nil
    }
    var new = old
    update(&new)
    if (old.availability, old.resources, old.openAPIQuery)
      != (new.availability, new.resources, new.openAPIQuery)
    {
      documents = ExtensionDiscovery.Cache([:])
    }
    schedule.failures = new.availability == .passed ? 0 : schedule.failures + 1
    let pause =
      schedule.failures == 0
      ? Self.interval : Self.retries.delay(afterFailures: schedule.failures, random: &random)
    (schedule.due, schedule.isChecking) = (schedule.due ?? now + pause, false)
    (apis[spec.name], schedules[spec.name]) = (new, schedule)
    return new.availability
  }
}
