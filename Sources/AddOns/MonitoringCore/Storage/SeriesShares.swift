/// Divides the capacity of a head between namespaces and the cluster's own jobs.
///
/// The cluster can use all free capacity. A namespace can grow to four times the capacity that
/// remains free, so that others always have some. An owner's usage in the previous head is reserved
/// for it, up to an equal share for a namespace, so the order of the first scrapes does not matter.
struct SeriesCapacityQuota {
  private let capacity: Int
  private var used: [String: Int] = [:]
  private var reserved: [String: Int] = [:]
  /// The sum of what each owner uses or has reserved, whichever is more.
  private var committed = 0

  /// The owner of the series that belong to no namespace.
  static let cluster = ""

  init(capacity: Int) {
    self.capacity = capacity
  }

  /// Returns whether a namespace may have `used`, if `free` is left for the others.
  static func isWithinShare(used: Int, free: Int) -> Bool { used <= 4 * free }

  /// Allocates capacity for a series of this size. Returns false if the owner's share is exhausted.
  mutating func allocate(_ size: Int, for owner: String) -> Bool {
    let (own, reservation) = (used[owner] ?? 0, reserved[owner] ?? 0)
    let free = capacity - committed
    guard
      own < reservation
        || free > 0 && (owner == Self.cluster || Self.isWithinShare(used: own, free: free))
    else { return false }
    used[owner] = own + size
    committed += max(own + size, reservation) - max(own, reservation)
    return true
  }

  /// The shares at the start of the next head.
  var next: SeriesCapacityQuota {
    var next = SeriesCapacityQuota(capacity: capacity)
    let ofCluster = min(used[Self.cluster] ?? 0, capacity)
    let equalShare = (capacity - ofCluster) / max(2, used.count)
    next.reserved = used.mapValues { min($0, equalShare) }
    next.reserved[Self.cluster] = ofCluster
    next.committed = next.reserved.values.reduce(0, +)
    return next
  }
}
