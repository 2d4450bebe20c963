import Base
import Informers
import JSON

/// Batch mode, in which all input keys form the value of the single key `batchKey`.
extension PrefixReconciler {
  struct BatchModeState {
    /// The input keys as they were when the batch was last queued.
    var desired: PrefixCache.Entry?
    var keyCount: Int?
    /// The number of input keys in the last successful run before that.
    var reconciledKeyCount: Int?
    /// When the pending changes will be queued (`due`), and the limit to which further changes can
    /// postpone that (`latest`).
    var due: Instant?
    var latest: Instant?
  }

  /// Keys that change constantly delay the batch by at most this many debounce periods.
  private static let debouncesMax = 10

  func desiredEntry(_ key: Bytes) -> PrefixCache.Entry? {
    guard configuration.keys.isBatch else { return cachedEntry(key, in: .desired) }
    return key == ReconcilerPrefixes.batchKey ? batch.desired : nil
  }

  mutating func postponeBatchForDebounce() {
    let latest = batch.latest ?? now + configuration.debounce * Self.debouncesMax
    (batch.due, batch.latest) = (min(now + configuration.debounce, latest), latest)
  }

  mutating func queueBatchIfDue() {
    guard let due = batch.due, due <= now else { return }
    buildBatchValue()
    handleDesiredKeyChange(ReconcilerPrefixes.batchKey)
  }

  /// Builds a JSON object of the input keys. A value that is not UTF-8 is `{"base64": "..."}`.
  mutating func buildBatchValue() {
    guard let cache = caches[.desired] else { return }
    let entries = cache.entries.filter { ReconcilerPrefixes.isSupportedKey($0.key) }
    // `JSONObject` would merge keys that differ only in their Unicode normalization.
    let members = entries.sorted { $0.key < $1.key }.map { key, entry in
      let value: JSONValue =
        entry.value.utf8.map { .string($0) } ?? ["base64": .string(Base64.encode(entry.value))]
      return JSONValue.string(key.text).text() + ":" + value.text()
    }
    let marker = cachedEntry(ReconcilerPrefixes.batchKey, in: .markers)
    batch = BatchModeState(
      desired: PrefixCache.Entry(
        value: Bytes("{" + members.joined(separator: ",") + "}\n"), createRevision: 1,
        modRevision: cache.informer.revision), keyCount: members.count,
      reconciledKeyCount: marker.flatMap { ReconcileRecord($0.value).batchKeys })
  }
}
