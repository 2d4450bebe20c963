import Base

/// A lease: its granted TTL, its expiry and its attached keys.
struct Lease {
  let id: Int64
  let grantedSeconds: Int64
  /// The last cluster time at which the lease is valid. It expires with the first later batch.
  var expiry: UInt64
  /// The expiry under which the lease is stored in the `Lessor`'s expiry queue. A renewal changes
  /// only `expiry`.
  var queuedExpiry: UInt64
  var keys: Set<Bytes> = []
  /// A key range that contains all attached keys. It does not shrink when a key is detached.
  var keyBounds: ClosedRange<Bytes>?

  /// The keys in sorted order, since the set's order is not deterministic.
  var sortedKeys: [Bytes] { keys.sorted() }
}

/// All leases. Times are milliseconds of cluster time, the leader's timestamp in each log entry.
struct Lessor {
  private var leases: [Int64: Lease] = [:]
  private var queue = Heap<ExpiryQueueEntry>()

  struct ExpiryQueueEntry: Comparable {
    let expiry: UInt64
    let id: Int64

    static func < (left: ExpiryQueueEntry, right: ExpiryQueueEntry) -> Bool {
      (left.expiry, left.id) < (right.expiry, right.id)
    }
  }

  var count: Int { leases.count }
  /// A lower bound for the earliest expiry. It does not reflect renewals made after a lease was
  /// added to the expiry queue.
  var nextExpiry: UInt64? { queue.first?.expiry }

  subscript(id: Int64) -> Lease? { leases[id] }
  func contains(_ id: Int64) -> Bool { leases[id] != nil }

  /// The leases sorted by expiry, then by ID, as etcd lists them.
  var sorted: [Lease] {
    leases.values.sorted { ($0.expiry, $0.id) < ($1.expiry, $1.id) }
  }

  /// The leases sorted by ID, for a checkpoint.
  var records: [KeySpaceManifest.LeaseRecord] {
    // Sort the records, because comparing two leases copies their keys' references.
    let records = leases.values.map {
      KeySpaceManifest.LeaseRecord(id: $0.id, grantedSeconds: $0.grantedSeconds, expiry: $0.expiry)
    }
    return records.sorted { $0.id < $1.id }
  }

  mutating func grant(_ id: Int64, seconds: Int64, expiry: UInt64) {
    precondition(leases[id] == nil, "a lease is granted once")
    leases[id] = Lease(id: id, grantedSeconds: seconds, expiry: expiry, queuedExpiry: expiry)
    queue.insert(ExpiryQueueEntry(expiry: expiry, id: id))
  }

  /// Grants a lease, or replaces the TTL and expiry of an existing one, even with shorter values.
  mutating func grantOrReplace(_ id: Int64, seconds: Int64, expiry: UInt64) {
    let old = leases.removeValue(forKey: id)
    grant(id, seconds: seconds, expiry: expiry)
    leases[id]?.keys = old?.keys ?? []
    leases[id]?.keyBounds = old?.keyBounds
  }

  mutating func renew(_ id: Int64, expiry: UInt64) {
    leases[id]?.expiry = expiry
  }

  mutating func remove(_ id: Int64) {
    leases[id] = nil
    // A revoked lease's entry stays in the queue until its expiry, which may be centuries away, so
    // rebuild the queue when most entries are stale.
    guard queue.count > 2 * leases.count + 1024 else { return }
    queue = Heap()
    for lease in sorted { queue.insert(ExpiryQueueEntry(expiry: lease.queuedExpiry, id: lease.id)) }
  }

  /// Returns the lease with the earliest expiry before `time`. The caller must remove it.
  mutating func nextExpired(before time: UInt64) -> Lease? {
    while let due = queue.first, due.expiry < time {
      _ = queue.popFirst()
      // Skip the stale entry of a lease that was removed, or removed and granted again.
      guard var lease = leases[due.id], lease.queuedExpiry == due.expiry else { continue }
      // Requeue a renewed lease even if it is due, so that the order does not depend on when this
      // member last checked or restored its state.
      if lease.expiry == due.expiry { return lease }
      lease.queuedExpiry = lease.expiry
      leases[due.id] = lease
      queue.insert(ExpiryQueueEntry(expiry: lease.expiry, id: lease.id))
    }
    return nil
  }

  mutating func attach(_ key: Bytes, to id: Int64) {
    guard id != 0 else { return }
    let key = key.detached
    let bounds = leases[id]?.keyBounds ?? key...key
    leases[id]?.keys.insert(key)
    leases[id]?.keyBounds = min(key, bounds.lowerBound)...max(key, bounds.upperBound)
  }

  mutating func detach(_ key: Bytes, from id: Int64) {
    guard id != 0 else { return }
    leases[id]?.keys.remove(key)
  }
}
