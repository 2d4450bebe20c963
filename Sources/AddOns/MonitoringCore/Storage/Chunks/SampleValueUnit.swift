/// A unit, such as 0.01 or 4096, for storing values as integer multiples without loss.
///
/// Most values have only a few decimals, or are multiples of the memory page size. As doubles,
/// consecutive values differ in dozens of bits, but as multiples of their unit they differ in only
/// a few.
struct SampleValueUnit: Equatable {
  /// The unit's identifier in files: its index in `countsPerOne`.
  let code: UInt8

  static let codeBits = 4
  /// The unit that uses the double's bit pattern as the integer, and so fits every value.
  static let bitPattern = SampleValueUnit(code: 15)

  /// The reciprocal of each unit. The units are 4096, 1024, 1, 0.1 and so on.
  private static let countsPerOne: [15 of Double] = [
    0x1p-12, 0x1p-10, 1, 1e1, 1e2, 1e3, 1e4, 1e5, 1e6, 1e7, 1e8, 1e9, 1e10, 1e11, 1e12,
  ]

  static func largestUnit(for value: Double) -> (unit: SampleValueUnit, count: Int64) {
    for code in 0..<bitPattern.code {
      let unit = SampleValueUnit(code: code)
      if let count = unit.exactUnitCount(of: value) { return (unit, count) }
    }
    return (bitPattern, Int64(bitPattern: value.bitPattern))
  }

  /// Returns the value in this unit, or nil unless `value(of:)` would return exactly the same bits.
  func exactUnitCount(of value: Double) -> Int64? {
    if self == .bitPattern { return Int64(bitPattern: value.bitPattern) }
    let scaled = value * Self.countsPerOne[Int(code)]
    guard abs(scaled) < 0x1p51 else { return nil }
    let count = Int64(scaled + (scaled < 0 ? -0.5 : 0.5))
    return self.value(of: count).bitPattern == value.bitPattern ? count : nil
  }

  func value(of count: Int64) -> Double {
    if self == .bitPattern { return Double(bitPattern: UInt64(bitPattern: count)) }
    return Double(count) / Self.countsPerOne[Int(code)]
  }
}
