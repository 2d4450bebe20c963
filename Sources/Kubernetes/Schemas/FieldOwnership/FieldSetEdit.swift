import Base
import JSON

/// The paths that a write removes from one manager's fields, and those that it then adds.
///
/// A stored `fieldsV1` often has hundreds of paths, of which a write changes a few. Controllers
/// make the same edit to the same text many times, such as removing a finalizer from each pod of a
/// Job, so the process caches recent results.
final class FieldSetEdit {
  let removed: FieldSet
  let added: FieldSet

  /// Both sets as text, which identifies the edit in the cache.
  private lazy var text: Bytes = {
    var buffer = ByteBuffer(capacity: 256)
    removed.write(into: &buffer)
    added.write(into: &buffer)
    return buffer.take()
  }()

  private static let cache = Guarded(ResultCache())

  init(removing removed: FieldSet, adding added: FieldSet = FieldSet()) {
    self.removed = removed
    self.added = added
  }

  func applied(to fields: FieldSet) -> FieldSet { fields.subtracting(removed).union(added) }

  /// Returns the edited `fieldsV1`. An invalid one is treated as empty.
  func applied(toStored stored: JSONObject) -> JSONObject {
    let key = cacheKey(for: stored)
    if let key, let cached = Self.cache.withLock({ $0.results[key] }) { return cached }
    let result = applied(to: (try? FieldSet(stored)) ?? FieldSet()).compactJSON
    if let key { Self.cache.withLock { $0.insert(result, for: key) } }
    return result
  }

  /// Returns the text of the edit and of the `fieldsV1`, or nil if it is too long to cache.
  private func cacheKey(for stored: JSONObject) -> Bytes? {
    guard text.count <= ResultCache.keyBytesMax else { return nil }
    var buffer = ByteBuffer(capacity: text.count + 512)
    buffer.write(text)
    JSONValue.object(stored).write(into: &buffer)
    return buffer.count <= ResultCache.keyBytesMax ? buffer.take() : nil
  }
}

/// The results of recent edits. It is emptied when it is full.
private struct ResultCache: Sendable {
  static let keyBytesMax = 16 << 10
  /// The limit for all keys together. The length of a result is proportional to that of its key.
  private static let totalKeyBytesMax = 128 << 10

  private(set) var results: [Bytes: JSONObject] = [:]
  private var totalKeyBytes = 0

  mutating func insert(_ result: JSONObject, for key: Bytes) {
    if totalKeyBytes + key.count > Self.totalKeyBytesMax { self = ResultCache() }
    totalKeyBytes += key.count
    results[key] = result
  }
}
