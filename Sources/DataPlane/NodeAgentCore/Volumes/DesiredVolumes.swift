import Base
import Objects

/// The orders for a node's volumes, of which each volume has at most one under way.
///
///     ordered --> due --> under way --> answered
///                  ^----------/ after a failure, or where the order has changed meanwhile
///
/// Nothing of this is durable. Every order may be repeated, so an agent that starts again simply
/// carries them all out once more.
struct DesiredVolumes: Sendable {
  /// The interval at which the order of a ready volume is repeated, which checks its health.
  var checkInterval: Duration?
  /// The CSI volumes that pods may mount.
  private(set) var usable: [String: DesiredVolumeState.MountParameters] = [:]
  /// The CSI volumes that may be staged. One that has no order is released.
  var staged: Set<String> = []
  private var entries: [String: Entry] = [:]
  private var due: [String: Instant] = [:]
  /// The revisions of the orders that the host is working on.
  private var inProgress: [String: Int64] = [:]
  /// The volumes whose orders wait for a pod to mount or unmount them.
  private var awaitingRestart: Set<String> = []

  private struct Entry {
    let operation: DesiredVolumeState
    /// 0 for the release of a volume that has no order.
    let revision: Int64
    var retries = RetryState()
  }

  var names: Set<String> { staged.union(entries.keys) }

  var nextDue: Instant? { due.lazy.filter { inProgress[$0.key] == nil }.map(\.value).min() }

  mutating func set(
    _ operation: DesiredVolumeState, for name: String, revision: Int64, now: Instant
  ) {
    guard entries[name]?.revision != revision else { return }
    entries[name] = Entry(operation: operation, revision: revision)
    due[name] = now
    usable[name] = nil
    if case .use(let use) = operation {
      usable[name] = use
      staged.insert(name)
    }
  }

  /// Forgets the order. A local volume stays as it is.
  mutating func remove(_ name: String, now: Instant) {
    if staged.contains(name) { return set(.release, for: name, revision: 0, now: now) }
    entries[name] = nil
    due[name] = nil
    awaitingRestart.remove(name)
  }

  /// A pod may have taken or left a volume.
  mutating func podsChanged(now: Instant) {
    for name in awaitingRestart { due[name] = now }
  }

  /// Returns the orders that the host is to carry out now.
  mutating func startDue(now: Instant) -> [(name: String, order: DesiredVolumeState)] {
    due.filter { $0.value <= now && inProgress[$0.key] == nil }.keys.sorted().compactMap { name in
      due[name] = nil
      inProgress[name] = entries[name]?.revision
      return entries[name].map { (name, $0.operation) }
    }
  }

  /// Returns the revision that the outcome answers, or nil where that order no longer stands.
  mutating func finish(_ name: String, with outcome: VolumeOutcome, now: Instant) -> Int64? {
    guard let revision = inProgress.removeValue(forKey: name), entries[name]?.revision == revision
    else { return nil }
    awaitingRestart.remove(name)
    switch outcome {
    case .deleted:
      staged.remove(name)
      if revision == 0 { entries[name] = nil }
    case .ready:
      entries[name]?.retries = RetryState()
      if usable[name] == nil { due[name] = due[name] ?? checkInterval.map { now + $0 } }
    case .failed(let cause): retry(name, cause, now: now)
    case .awaitsRestart:
      awaitingRestart.insert(name)
      // A process of the host may hold it too, and nothing tells when that lets go.
      retry(name, "in use", now: now)
    }
    return revision == 0 ? nil : revision
  }

  private mutating func retry(_ name: String, _ cause: String, now: Instant) {
    // A new failure, such as of the file system, must not inherit the back-off of an old one.
    if entries[name]?.retries.cause != cause { entries[name]?.retries = RetryState() }
    entries[name]?.retries.recordFailure(cause, now: now)
    due[name] = due[name] ?? entries[name]?.retries.due
  }
}
