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

  private typealias Cache = FieldSetCache<JSONObject>
  private static let cache = Guarded(Cache(totalKeyBytesMax: 128 << 10))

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
    guard text.count <= Cache.keyBytesMax else { return nil }
    var buffer = ByteBuffer(capacity: text.count + 512)
    buffer.write(text)
    JSONValue.object(stored).write(into: &buffer)
    return buffer.count <= Cache.keyBytesMax ? buffer.take() : nil
  }
}
