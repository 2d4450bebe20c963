import Base

/// The clocks of a simulated control plane process or node, with random offsets from the true time.
struct SimulatedClock {
  private let wallOffsetMilliseconds: Int64
  private let monotonicOffset: Duration

  init(random: inout PRNG) {
    wallOffsetMilliseconds = Int64(random.randomBelow(500))
    monotonicOffset = .milliseconds(random.randomBelow(1_000_000))
  }

  func read(in cluster: SimulatedControlPlane) -> ClockReading {
    let wall = WallTime(milliseconds: wallOffsetMilliseconds + cluster.now.milliseconds)
    return ClockReading(instant: cluster.world.queue.now + monotonicOffset, wall: wall)
  }

  func simulationTime(of instant: Instant) -> Instant {
    Instant(nanoseconds: instant.nanoseconds - monotonicOffset.nanoseconds)
  }
}

extension Instant {
  /// The time at which a simulation starts.
  static let start = Instant(nanoseconds: 0)

  var milliseconds: Int64 { nanoseconds / 1_000_000 }

  /// The true wall-clock time. A simulation starts on 2026-01-01 at 00:00 UTC.
  var wall: WallTime { WallTime(milliseconds: 1_767_225_600_000 + milliseconds) }
}
