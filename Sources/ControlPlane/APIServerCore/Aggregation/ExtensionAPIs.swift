import Base
import JSON
import Objects
import ReconcilerKit

/// These are the cluster's extension APIs, with what this API server has found of each.
///
/// An API is checked when its APIService, its Service or that one's endpoints change, and at
/// intervals besides, because nothing tells of a server that hangs.
struct ExtensionAPIs: Sendable {
  static let interval = Duration.seconds(10)
  private static let retries = Backoff(first: .milliseconds(500), longest: interval)

  private(set) var apis: [ExtensionAPI.Name: ExtensionAPI] = [:]
  /// Discovery's documents with these APIs in them are kept here until one of the APIs changes.
  private(set) var documents = ExtensionDiscovery.Cache([:])
  private var schedules: [ExtensionAPI.Name: Schedule] = [:]

  private struct Schedule: Sendable {
    /// This is nil while a check is under way and nothing has changed since it began.
    var due: Instant?
    var isChecking = false
    var failures = 0
  }

  private static let kind: Kind = {
    guard let kind = Kind.stored(plural: "apiservices") else {
      preconditionFailure("APIServices are kept")
    }
    return kind
  }()

  static func object(of name: ExtensionAPI.Name, in view: ClusterView) -> StoredObject? {
    view[ObjectKey(kind, name: "\(name.version).\(name.group)")]
  }

  // MARK: - Following the view

  /// Returns the APIServices that have lost their Service, and are the API server's own again.
  mutating func apply(_ changes: [ObjectChange], now: Instant) -> [StoredObject] {
    var local: [StoredObject] = []
    for change in changes {
      guard let object = change.new ?? change.old, let key = object.objectKey else { continue }
      guard key.kind == Self.kind else {
        if !apis.isEmpty { scheduleImmediateCheck(for: object, key, now: now) }
        continue
      }
      let (old, new) = (
        change.old.flatMap(ExtensionAPI.Spec.init), change.new.flatMap(ExtensionAPI.Spec.init)
      )
      guard old != new else { continue }
      documents = ExtensionDiscovery.Cache([:])
      if let old { (apis[old.name], schedules[old.name]) = (nil, nil) }
      if let new { (apis[new.name], schedules[new.name]) = (ExtensionAPI(new), Schedule(due: now)) }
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

  /// Returns the APIs whose checks begin now. `finishCheck` is to be called for each of them.
  mutating func startDueChecks(now: Instant) -> [ExtensionAPI] {
    guard let first = nextDue, first <= now else { return [] }
    let due = schedules.filter { !$1.isChecking && $1.due.map { $0 <= now } == true }.keys.sorted()
    for name in due {
      schedules[name]?.due = nil
      schedules[name]?.isChecking = true
    }
    return due.compactMap { apis[$0] }
  }

  /// Ends a check by entering what it found. Returns nil if the APIService has changed meanwhile.
  mutating func finishCheck(
    _ spec: ExtensionAPI.Spec, now: Instant, random: inout PRNG,
    _ update: (inout ExtensionAPI) -> Void
  ) -> Availability? {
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
