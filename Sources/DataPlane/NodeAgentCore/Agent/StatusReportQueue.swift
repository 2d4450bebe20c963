import Base
import EtcdAPI
import JSON

/// The queue of status reports that the node writes to its keys in the store. It is
/// level-triggered: a newer report replaces an unwritten older one, and a report that equals the
/// stored value is not written.
///
/// Each write compares the key's mod revision, so a delayed write with an unknown outcome can never
/// replace a newer one.
struct StatusReportQueue: Sendable {
  private var desired: [Bytes: DesiredValue] = [:]
  private var stored: [Bytes: StoredValue] = [:]
  /// When to write each key whose stored value is not known to be the desired one.
  private var due: [Bytes: Instant] = [:]
  private var inFlight: Set<Bytes> = []
  /// The keys whose last write has an unknown outcome. They are written again even if the stored
  /// value seems to be the desired one.
  private var uncertain: Set<Bytes> = []

  /// The desired value of a key. A pod's report is encoded only when it is compared or sent,
  /// because most reports of a starting pod are replaced before that.
  private enum DesiredValue: Sendable {
    case text(Bytes)
    case pod(PodStatusReport)

    var text: Bytes {
      switch self {
      case .text(let text): text
      case .pod(let report): Bytes(report.json.text())
      }
    }
  }

  private struct StoredValue: Sendable {
    let value: Bytes
    let modRevision: Int64
  }

  /// One write: a value, or nil to delete the key.
  struct Write: Hashable, Sendable {
    let key: Bytes
    let value: Bytes?
    /// The last known mod revision of the key, or 0 if it does not exist.
    let modRevision: Int64
  }

  var writesInFlight: Int { inFlight.count }

  var isSynced: Bool { due.isEmpty && inFlight.isEmpty }

  /// Sets a key's desired value, or nil to delete it, to be written no later than `time`.
  mutating func setDesiredValue(_ value: Bytes?, at key: Bytes, by time: Instant) {
    desired[key] = value.map(DesiredValue.text)
    scheduleWrite(key, by: time)
  }

  mutating func setDesiredReport(_ report: PodStatusReport, at key: Bytes, by time: Instant) {
    desired[key] = .pod(report)
    scheduleWrite(key, by: time)
  }

  /// Replaces the known stored values with the result of a list. Keys without a desired value will
  /// be deleted.
  mutating func replaceStoredValues(_ values: [KeyValue], now: Instant) {
    var seen: [Bytes: StoredValue] = [:]
    for entry in values {
      seen[entry.key] = StoredValue(value: entry.value, modRevision: entry.modRevision)
    }
    // Keep the known value of a key with a write in flight, because the list may predate that
    // write.
    for key in inFlight { seen[key] = stored[key] }
    stored = seen
    for key in Set(seen.keys).union(desired.keys).union(due.keys) { scheduleWrite(key, by: now) }
  }

  var nextDue: Instant? { due.values.min() }

  /// Returns the next due write in key order, and marks it as in flight.
  mutating func startNextWrite(now: Instant) -> Write? {
    guard let key = due.filter({ $0.value <= now }).keys.min() else { return nil }
    due[key] = nil
    inFlight.insert(key)
    return Write(
      key: key, value: desiredValueBytes(key), modRevision: stored[key]?.modRevision ?? 0)
  }

  mutating func handleWriteSuccess(_ write: Write, revision: Int64, now: Instant) {
    inFlight.remove(write.key)
    uncertain.remove(write.key)
    stored[write.key] = write.value.map { StoredValue(value: $0, modRevision: revision) }
    scheduleWrite(write.key, by: now)
  }

  mutating func handleWriteConflict(_ write: Write, current: KeyValue?, now: Instant) {
    inFlight.remove(write.key)
    uncertain.remove(write.key)
    stored[write.key] = current.map { StoredValue(value: $0.value, modRevision: $0.modRevision) }
    scheduleWrite(write.key, by: now)
  }

  mutating func handleWriteFailure(_ write: Write, retryAt time: Instant) {
    inFlight.remove(write.key)
    uncertain.insert(write.key)
    due[write.key] = time
  }

  /// Abandons the writes in flight, whose responses will not arrive. The next list shows their
  /// outcome.
  mutating func abandonWrites(now: Instant) {
    for key in inFlight { due[key] = now }
    uncertain.formUnion(inFlight)
    inFlight = []
  }

  private mutating func scheduleWrite(_ key: Bytes, by time: Instant) {
    if inFlight.contains(key) { return }
    if !uncertain.contains(key), isUpToDate(key) {
      due[key] = nil
    } else {
      due[key] = min(due[key] ?? time, time)
    }
  }

  /// Whether the key has its desired value. A report is encoded only if the key exists.
  private mutating func isUpToDate(_ key: Bytes) -> Bool {
    guard let value = stored[key]?.value else { return desired[key] == nil }
    return desiredValueBytes(key) == value
  }

  /// A report is encoded once, and the result is cached.
  private mutating func desiredValueBytes(_ key: Bytes) -> Bytes? {
    let text = desired[key]?.text
    desired[key] = text.map(DesiredValue.text)
    return text
  }
}
