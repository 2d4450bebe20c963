import Base
import JSON
import Objects
import ReconcilerKit

extension PlanContext {
  /// Returns how long to wait for a time of day, a minute at most. Timers follow the monotonic
  /// clock, which neither runs while the host sleeps nor leaps when its date is set.
  func wait(until time: WallTime) -> Duration {
    .milliseconds(min(max(now, time), now.adding(seconds: 60)).milliseconds - now.milliseconds)
  }
}
