import Base
import JSON
import Objects
import ReconcilerKit

extension PlanContext {
  /// Returns the delay until a wall-clock time, capped at one minute. Timers use the monotonic
  /// clock, which stops while the host sleeps and ignores changes to the date.
  func cappedDelay(until time: WallTime) -> Duration {
    .milliseconds(min(max(now, time), now.adding(seconds: 60)).milliseconds - now.milliseconds)
  }
}
