/// Amounts of the resources that are offered. A difference may be negative.
struct OfferResources: Hashable, AdditiveArithmetic {
  var cpuMilli: Int64 = 0
  var memoryBytes: Int64 = 0
  var diskBytes: Int64 = 0

  static let zero = OfferResources()

  static func + (left: OfferResources, right: OfferResources) -> OfferResources {
    left.combined(right, by: +)
  }

  static func - (left: OfferResources, right: OfferResources) -> OfferResources {
    left.combined(right, by: -)
  }

  /// The largest amounts that can be offered: rounded down to mebibytes, and not negative.
  var offerable: OfferResources {
    OfferResources(
      cpuMilli: cpuMilli, memoryBytes: (memoryBytes >> 20) << 20, diskBytes: (diskBytes >> 20) << 20
    ).combined(.zero, by: max)
  }

  func covers(_ other: OfferResources) -> Bool { combined(other, by: max) == self }

  /// Returns the dominant share: the largest fraction of any resource of `pool` that these amounts
  /// represent.
  func dominantShare(of pool: OfferResources) -> Double {
    let parts = [
      (cpuMilli, pool.cpuMilli), (memoryBytes, pool.memoryBytes), (diskBytes, pool.diskBytes),
    ]
    return parts.map { own, all in all > 0 ? Double(own) / Double(all) : 0 }.max() ?? 0
  }

  private func combined(_ other: OfferResources, by combine: (Int64, Int64) -> Int64)
    -> OfferResources
  {
    OfferResources(
      cpuMilli: combine(cpuMilli, other.cpuMilli),
      memoryBytes: combine(memoryBytes, other.memoryBytes),
      diskBytes: combine(diskBytes, other.diskBytes))
  }
}
