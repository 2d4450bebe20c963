import Base

/// The result of one query or Job, with a message for the user.
enum GateMeasurement: Hashable {
  case good(String)
  case bad(String)
}

/// The measurement results of one gate (an analysis check) during a rollout attempt.
struct GateProgress: Hashable {
  let gate: RolloutGate
  var due: WallTime
  var passes = 0
  var failures = 0
  var lastResult = ""

  var hasPassed: Bool { passes >= gate.count }
  var hasFailed: Bool { failures > gate.failureLimit }

  static func initialProgress(_ gates: [RolloutGate], at now: WallTime) -> [GateProgress] {
    gates.map { GateProgress(gate: $0, due: now.adding($0.initialDelay)) }
  }

  mutating func record(_ measurement: GateMeasurement, at now: WallTime) {
    switch measurement {
    case .good(let text): (passes, lastResult) = (passes + 1, text)
    case .bad(let text): (failures, lastResult) = (failures + 1, text)
    }
    due = now.adding(gate.interval)
  }
}

extension WallTime {
  func adding(_ time: Duration) -> WallTime {
    WallTime(milliseconds: milliseconds + time.milliseconds)
  }
}
