import Base

/// The unchanged keys that a new leader still has to run. They run only while the work queue is
/// empty, so that a failover does not delay changes.
struct Backlog {
  private var order = Deque<Bytes>()
  private var members: Set<Bytes> = []

  var count: Int { members.count }

  mutating func append(_ key: Bytes) {
    if members.insert(key).inserted { order.append(key) }
  }

  mutating func remove(_ key: Bytes) { members.remove(key) }

  mutating func popFirst() -> Bytes? {
    while let key = order.popFirst() {
      if members.remove(key) != nil { return key }
    }
    return nil
  }
}
