import Base

/// A queue of distinct keys that are processed after the changed keys.
struct LowPriorityKeyQueue {
  private var order = Deque<Bytes>()
  private var members: Set<Bytes> = []

  var count: Int { members.count }

  mutating func append(_ key: Bytes) {
    if members.insert(key).inserted { order.append(key) }
  }

  /// Returns whether the key was waiting.
  @discardableResult
  mutating func remove(_ key: Bytes) -> Bool { members.remove(key) != nil }

  mutating func popFirst() -> Bytes? {
    while let key = order.popFirst() {
      if members.remove(key) != nil { return key }
    }
    return nil
  }
}
