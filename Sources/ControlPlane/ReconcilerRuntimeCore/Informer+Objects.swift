import Base
public import EtcdAPI
public import Informers
public import Objects

extension Informer {
  /// Returns the additions, updates and deletions between the known objects and a list result, in
  /// key order.
  public static func changes(
    _ found: [KeyValue], against known: ArraySlice<StoredObject>
  ) -> [Change] {
    var changes: [Change] = []
    var known = known
    for value in found {
      while let first = known.first, first.keyBytes < value.key {
        changes.append(Change(key: first.keyBytes, value: nil))
        known.removeFirst()
      }
      if let first = known.first, first.keyBytes == value.key {
        known.removeFirst()
        if first.modRevision == value.modRevision { continue }
      }
      changes.append(Change(key: value.key, value: value))
    }
    return changes + known.map { Change(key: $0.keyBytes, value: nil) }
  }
}
