public import Base

extension IPRange {
  /// Lists each address that a pod may have once, going round from the one after `last`. So an
  /// address that was given back rests as long as possible, while clients may still remember it.
  ///
  /// The first two and the last are left out: by custom they are network, router and broadcast. Of
  /// a vast range only the first 2^24 addresses are used.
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
