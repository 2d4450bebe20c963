/// A source of monotonic time for decisions, and of wall-clock time for display. Only the I/O layer
/// uses it; cores receive the time as an input.
public protocol Clock: AnyObject {
  func now() -> Instant
  func wallTime() -> WallTime
}
