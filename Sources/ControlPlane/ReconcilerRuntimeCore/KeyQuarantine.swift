import Base
import Objects
import ReconcilerKit

/// The keys that have crashed a reconciler twice. The reconciler skips such a key for as long as it
/// has the revision of the last crash.
struct KeyQuarantine: Sendable {
  /// The name under which a crash during decoding is recorded, since no reconciler is involved.
  static let informer = "informer"
  /// A key without an object has no revision that could change, so it is retried after this time.
  static let retryDelay = Duration.seconds(300)

  fileprivate struct ReconcilerKey: Hashable {
    let reconciler: String
    let key: WorkKey
  }

  fileprivate struct QuarantineRecord {
    let revision: Int64
    /// The time when the key was first skipped.
    var since: Instant?
  }

  fileprivate var entries: [ReconcilerKey: QuarantineRecord] = [:]

  init(after crashes: [CrashRecord]) {
    var seen: Set<ReconcilerKey> = []
    for crash in crashes {
      let subject = ReconcilerKey(reconciler: crash.reconciler, key: crash.key)
      if !seen.insert(subject).inserted {
        entries[subject] = QuarantineRecord(revision: crash.revision)
      }
    }
  }

  func quarantinedRevision(of key: WorkKey, in reconciler: String) -> Int64? {
    entries.isEmpty ? nil : entries[ReconcilerKey(reconciler: reconciler, key: key)]?.revision
  }

  func skippedKeyCount(in view: ClusterView) -> Int {
    entries.count { $0.value.since != nil && $0.value.revision == view.revision(of: $0.key.key) }
  }
}

extension ControlComponent {
  mutating func recordCrashAttribution(_ key: WorkKey, in index: Int) {
    guard let crashContext = configuration.crashContext else { return }
    view.reader = (runners[index].name, crashContext)
    view.recordKeyForCrashReport(key)
  }

  /// Returns whether the reconciler must skip the key, and reports it the first time.
  mutating func isQuarantined(_ key: WorkKey, in index: Int) -> Bool {
    guard !quarantine.entries.isEmpty else { return false }
    let subject = KeyQuarantine.ReconcilerKey(reconciler: runners[index].name, key: key)
    guard let entry = quarantine.entries[subject], entry.revision == view.revision(of: key) else {
      return false
    }
    if let since = entry.since {
      if entry.revision > 0 || now.instant < since + KeyQuarantine.retryDelay { return true }
      quarantine.entries[subject] = nil
      return false
    }
    quarantine.entries[subject]?.since = now.instant
    log(
      "skipping a store key that crashed a reconciler twice",
      [["reconciler", subject.reconciler], ["key", key.text]])
    var object = ObjectKey(.namespace, name: "kube-system")
    if case .key(let key) = key, let source = view.sourceObjectKey(of: key) { object = source }
    let end = entry.revision > 0 ? "until the object changes or is deleted" : "for 5 minutes"
    queueWarningEvent(
      about: object, "Quarantined",
      "The \(subject.reconciler) reconciler crashed twice while processing \(key.text) "
        + "and skips that key \(end)")
    return true
  }

  /// Returns the cache without the objects that are quarantined for a reconciler.
  mutating func viewWithoutQuarantined(for index: Int) -> ClusterView {
    var rest = view
    runners[index].withheldKeys = []
    let keys = quarantine.entries.keys.map(\.key).sorted { $0.text < $1.text }
    for case .key(let key) in keys where view[key] != nil && isQuarantined(.key(key), in: index) {
      runners[index].withheldKeys.insert(key)
      _ = rest.remove(key)
    }
    return rest
  }
}
