public import Base

extension WallTime {
  /// Clamped to 64 bits.
  public func adding(seconds: Int64) -> WallTime {
    let (product, overflow) = seconds.multipliedReportingOverflow(by: 1000)
    let (sum, sumOverflow) = milliseconds.addingReportingOverflow(product)
    if overflow || sumOverflow { return WallTime(milliseconds: seconds < 0 ? .min : .max) }
    return WallTime(milliseconds: sum)
  }
}
