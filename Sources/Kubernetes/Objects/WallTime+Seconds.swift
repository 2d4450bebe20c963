public import Base

extension WallTime {
  /// Returns the time plus a number of seconds, clamped to the 64-bit range.
  public func adding(seconds: Int64) -> WallTime {
    let (product, overflow) = seconds.multipliedReportingOverflow(by: 1000)
    let (sum, sumOverflow) = milliseconds.addingReportingOverflow(product)
    if overflow || sumOverflow { return WallTime(milliseconds: seconds < 0 ? .min : .max) }
    return WallTime(milliseconds: sum)
  }
}
