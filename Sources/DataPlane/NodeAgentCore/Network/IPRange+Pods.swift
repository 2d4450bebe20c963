public import Base

extension IPRange {
  /// Returns each usable pod address once, in round-robin order after `last`. So a released address
  /// is reused as late as possible, because clients may still have it cached.
  ///
  /// The first two addresses and the last are omitted, which by convention are the network, router
  /// and broadcast addresses. At most the first 2^24 addresses of a range are used.
  public func podAddresses(after last: IPAddress?) -> some Collection<IPAddress> {
    let count = max(1 << min(Int(family.addressBits - prefixLength), 24) - 3, 0)
    let lowest = first.advanced(by: 2)
    var start = 0
    if let last, last.bits &- lowest.bits < count {
      start = Int(last.bits - lowest.bits) + 1
    }
    return (start..<start + count).lazy.map { lowest.advanced(by: UInt128($0 % count)) }
  }
}
