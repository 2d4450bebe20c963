import Base
import EtcdAPI
import JSON

/// What this node wants to stand under its own keys, and what it knows to stand there. Reports are
/// levels: a newer one replaces an older one that has not been written yet, and one that equals
/// what stands is not written at all.
///
/// Each write compares the key's mod revision: one whose outcome was unknown and that arrives late
/// can never replace a newer one.
struct ReportQueue: Sendable {
  private var desired: [Bytes: DesiredValue] = [:]
  private var stored: [Bytes: StoredValue] = [:]
  /// When each key may be written whose value in the store is not known to be the wanted one.
  private var due: [Bytes: Instant] = [:]
  private var inFlight: Set<Bytes> = []
  /// Keys whose last write may have been done or not: what stands there must be found out, though
  /// it seems to be what is wanted.
  private var uncertain: Set<Bytes> = []

  /// The value that a key should get. A pod's report becomes text only when it is compared or sent,
  /// because most reports of a pod that begins are replaced before that.
  private enum DesiredValue: Sendable {
    case text(Bytes)
    case pod(PodReport)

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
    /// Of the key as it is known to stand; 0 where it does not exist.
    let modRevision: Int64
  }

  var writesInFlight: Int { inFlight.count }

  /// The store holds all that is wanted.
  var isSynced: Bool { due.isEmpty && inFlight.isEmpty }

  /// The key is to hold `value`, or not to exist; to be written at `time` or sooner.
  mutating func set(_ value: Bytes?, at key: Bytes, by time: Instant) {
    desired[key] = value.map(DesiredValue.text)
    schedule(key, by: time)
  }

  /// The key is to hold this report as JSON; to be written at `time` or sooner.
  mutating func set(_ report: PodReport, at key: Bytes, by time: Instant) {
    desired[key] = .pod(report)
    schedule(key, by: time)
  }

  /// What the store was seen to hold; keys that nobody wants are to go.
  mutating func resync(_ values: [KeyValue], now: Instant) {
    var seen: [Bytes: StoredValue] = [:]
    for entry in values {
      seen[entry.key] = StoredValue(value: entry.value, modRevision: entry.modRevision)
    }
    // What is being written may be older in the list than it will be in the answer.
    for key in inFlight { seen[key] = stored[key] }
    stored = seen
    for key in Set(seen.keys).union(desired.keys).union(due.keys) { schedule(key, by: now) }
  }

  /// When the next write is due; nil where nothing is left to write.
  var nextDue: Instant? {
    due.min { $0.value < $1.value }?.value
  }

  /// The next write that is due, in the order of keys. It is under way until it is answered.
  mutating func next(now: Instant) -> Write? {
    guard let key = due.filter({ $0.value <= now }).keys.min() else { return nil }
    due[key] = nil
    inFlight.insert(key)
    return Write(key: key, value: text(key), modRevision: stored[key]?.modRevision ?? 0)
  }

  mutating func writeSucceeded(_ write: Write, revision: Int64, now: Instant) {
    inFlight.remove(write.key)
    uncertain.remove(write.key)
    stored[write.key] = write.value.map { StoredValue(value: $0, modRevision: revision) }
    schedule(write.key, by: now)
  }

  /// The key was not as the write took it to be.
  mutating func writeConflicted(_ write: Write, current: KeyValue?, now: Instant) {
    inFlight.remove(write.key)
    uncertain.remove(write.key)
    stored[write.key] = current.map { StoredValue(value: $0.value, modRevision: $0.modRevision) }
    schedule(write.key, by: now)
  }

  /// The write is not known to have been done; to be tried again at `time`.
  mutating func writeFailed(_ write: Write, retryAt time: Instant) {
    inFlight.remove(write.key)
    uncertain.insert(write.key)
    due[write.key] = time
  }

  /// The answers to what is under way will not come; `found` tells what stands.
  mutating func abandonWrites(now: Instant) {
    for key in inFlight { due[key] = now }
    uncertain.formUnion(inFlight)
    inFlight = []
  }

  private mutating func schedule(_ key: Bytes, by time: Instant) {
    if inFlight.contains(key) { return }
    if !uncertain.contains(key), isUpToDate(key) {
      due[key] = nil
    } else {
      due[key] = min(due[key] ?? time, time)
    }
  }

  /// The key holds what is wanted. Only where it holds anything is a report written out for that.
  private mutating func isUpToDate(_ key: Bytes) -> Bool {
    guard let value = stored[key]?.value else { return desired[key] == nil }
    return text(key) == value
  }

  /// The text that the key is to hold. A report is written out once, and kept as its text.
  private mutating func text(_ key: Bytes) -> Bytes? {
    let text = desired[key]?.text
    desired[key] = text.map(DesiredValue.text)
    return text
  }
}
