/// The monotonic and wall-clock time, which the host reads once for each event.
public struct ClockReading: Hashable, Sendable {
  public var instant: Instant
  public var wall: WallTime

  public init(instant: Instant, wall: WallTime) {
    self.instant = instant
    self.wall = wall
  }
}
