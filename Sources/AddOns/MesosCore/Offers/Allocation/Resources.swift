/// Amounts of the resources that are offered. A difference may be negative.
struct Resources: Hashable, AdditiveArithmetic {
  var cpuMilli: Int64 = 0
  var memoryBytes: Int64 = 0
  var diskBytes: Int64 = 0

  static let zero = Resources()

  static func + (left: Resources, right: Resources) -> Resources { left.combined(right, by: +) }

  static func - (left: Resources, right: Resources) -> Resources { left.combined(right, by: -) }

  /// The largest amounts that can be offered: rounded down to mebibytes, and not negative.
  var offerable: Resources {
    Resources(
      cpuMilli: cpuMilli, memoryBytes: (memoryBytes >> 20) << 20, diskBytes: (diskBytes >> 20) << 20
    ).combined(.zero, by: max)
  }

  func covers(_ other: Resources) -> Bool { combined(other, by: max) == self }

  /// Returns the dominant share: the largest fraction of any resource of `pool` that these amounts
  /// represent.
  func dominantShare(of pool: Resources) -> Double {
    let parts = [
      (cpuMilli, pool.cpuMilli), (memoryBytes, pool.memoryBytes), (diskBytes, pool.diskBytes),
    ]
    return parts.map { own, all in all > 0 ? Double(own) / Double(all) : 0 }.max() ?? 0
  }

  private func combined(_ other: Resources, by combine: (Int64, Int64) -> Int64) -> Resources {
    Resources(
      cpuMilli: combine(cpuMilli, other.cpuMilli),
      memoryBytes: combine(memoryBytes, other.memoryBytes),
      diskBytes: combine(diskBytes, other.diskBytes))
  }
}
