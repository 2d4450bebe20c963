import Base
import JSON
import Objects

extension ClusterView {
  /// Applies a transaction at the given revision, as the store would. If a compare fails, throws
  /// and changes nothing. Used by tests and tools that run without a store.
  ///
  /// The revision must be higher than every revision in the cache.
  public mutating func apply(
    _ transaction: ObjectTransaction, at revision: Int64
  ) throws(CompareFailure) {
    for expectation in transaction.compares {
      let object = StoreKey(expectation.key).flatMap { self[$0] }
      let isMet =
        switch expectation.revision {
        case .modified(let revision): object?.modRevision ?? 0 == revision
        case .created(let revision): object?.createRevision ?? 0 == revision
        }
      guard isMet else { throw CompareFailure(expectation: expectation) }
    }
    for write in transaction.writes {
      let created = self[write.key]?.createRevision ?? revision
      switch write {
      case .put(.record, let value):
        _ = put(
          StoredObject(
            key: write.key, json: JSONObject(), createRevision: created, modRevision: revision,
            value: value))
      case .put(let key, let value), .putEvent(let key, let value):
        guard let json = Self.decodeJSONObject(value) else {
          preconditionFailure("not a JSON object")
        }
        _ = put(StoredObject(key: key, json: json, createRevision: created, modRevision: revision))
      case .delete(let key): _ = remove(key)
      }
    }
  }

  public struct CompareFailure: Error, Hashable, Sendable {
    public let expectation: ObjectTransaction.Precondition
  }

  private static func decodeJSONObject(_ value: Bytes) -> JSONObject? {
    if value.isEmpty { return JSONObject() }
    return try? JSONValue(parsing: value).object
  }
}
