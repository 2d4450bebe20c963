import Base
import EtcdAPI
import JSON
import Objects
import ReconcilerRuntimeCore

/// A key under `/registry/` whose name or value cannot be decoded.
struct UnreadableKey: Sendable {
  let key: Bytes
  /// The object that the key names; nil if the key itself is invalid.
  let object: ObjectKey?
  let modRevision: Int64
  let reason: String

  init(_ value: KeyValue, _ error: UndecodableObjectError) {
    // Copy the key, because a slice would keep the store's whole response in memory.
    key = Bytes(value.key.array)
    object = if case .object(let object)? = StoreKey(value.key) { object } else { nil }
    modRevision = value.modRevision
    if case .notJSON(let cause, let line, let column) = error {
      reason = JSONError(reason: cause, line: line, column: column).description.truncated()
    } else {
      reason = object == nil ? "not the key of an API object" : error.explanation
    }
  }
}

/// The unreadable keys at the revision of the cache.
struct UnreadableKeys: Sendable {
  private var entries: [Bytes: UnreadableKey] = [:]

  var count: Int { entries.count }

  subscript(key: Bytes) -> UnreadableKey? {
    get { entries[key] }
    set { entries[key] = newValue }
  }

  /// Returns the entries with a valid key that matches, sorted by key.
  func matchingEntries(where matches: (ObjectKey) -> Bool) -> [UnreadableKey] {
    entries.values.filter { $0.object.map(matches) ?? false }.sorted { $0.key < $1.key }
  }
}

extension APIStatus {
  /// The error for a request that depends on unreadable keys. It names the first ten.
  static func unreadable(_ entries: [UnreadableKey]) -> APIStatus {
    let keys = entries.prefix(10).map { "\($0.key.text) (\($0.reason))" }.joined(separator: ", ")
    return APIStatus(
      500, "StorageReadError",
      "cannot read these keys from the store: \(keys); "
        + "delete each affected object by name, or write a valid value to its key")
  }
}
