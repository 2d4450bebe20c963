/// Divides the series capacity of a head block between namespaces and the cluster's own targets.
///
/// The cluster's targets can use all free capacity. A namespace can use at most four times the
/// capacity that remains free, so that some always remains for others. Capacity that was used in
/// the previous head block is reserved for the same owner, so that the order of the first scrapes
/// does not matter. A namespace's reservation is limited to an equal share.
struct SeriesCapacityQuota {
  private let capacity: Int
  private var used: [String: Int] = [:]
  private var reserved: [String: Int] = [:]
  /// The sum, over the cluster and all namespaces, of the larger of usage and reservation.
  private var committed = 0

  /// The namespace name under which the series that belong to no namespace are counted.
  static let cluster = ""

  init(capacity: Int) { self.capacity = capacity }

  /// Returns whether a namespace may use the capacity `used` when `free` remains for the others.
  static func isWithinNamespaceLimit(used: Int, free: Int) -> Bool { used <= 4 * free }

  /// Allocates capacity for a series. Returns false if the namespace `owner` has used its share.
  mutating func allocate(_ size: Int, for owner: String) -> Bool {
    let (own, reservation) = (used[owner] ?? 0, reserved[owner] ?? 0)
    let free = capacity - committed
    guard
      own < reservation
        || free > 0 && (owner == Self.cluster || Self.isWithinNamespaceLimit(used: own, free: free))
    else { return false }
    used[owner] = own + size
    committed += max(own + size, reservation) - max(own, reservation)
    return true
  }

  /// The quota at the start of the next head block.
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
