/// The monotonic and wall-clock time, read together and passed to a state machine with its events.
public struct ClockReading: Hashable, Sendable {
  public var instant: Instant
  public var wall: WallTime

  public init(instant: Instant, wall: WallTime) {
    self.instant = instant
    self.wall = wall
  }
}
