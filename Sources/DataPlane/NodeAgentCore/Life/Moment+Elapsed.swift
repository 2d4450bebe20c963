import Base

extension ClockReading {
  /// Returns the time since a timestamp from a file. Clocks can jump and files can be corrupt, so
  /// the result is clamped to be non-negative and far from overflow.
  func elapsed(since time: WallTime) -> Duration {
    let (elapsed, overflow) = wall.milliseconds.subtractingReportingOverflow(time.milliseconds)
    return .milliseconds(overflow ? 0 : min(max(0, elapsed), 1 << 41))
  }
}
