import Base

extension Moment {
  /// The time since one that a file names. Clocks jump and files may hold anything, so the answer
  /// is kept above zero and far from any overflow.
  func elapsed(since time: WallTime) -> Duration {
    let (elapsed, overflow) = wall.milliseconds.subtractingReportingOverflow(time.milliseconds)
    return .milliseconds(overflow ? 0 : min(max(0, elapsed), 1 << 41))
  }
}
