import Base
import JSON
import KubeClientCore

/// Encodes and decodes the state fields of a Rollout's status. Null represents nil.
extension RolloutProgress {
  init?(status: JSONValue) {
    guard let stable = status["stableRS"]?.string else { return nil }
    self.init(
      stable: stable, attempt: status["attempt"].flatMap(RolloutAttempt.init),
      previous: status["previousRS"]?.string, standbyEnd: status["standbyEnd"]?.time,
      rolledBack: status["withdrawnRS"]?.string, failure: status["failure"]?.string,
      failed: status["failedRS"]?.string)
  }

  var json: JSONValue {
    [
      "stableRS": .string(stable), "attempt": attempt?.json ?? .null,
      "previousRS": .optionalString(previous),
      "standbyEnd": .optionalString(standbyEnd?.rfc3339Micro),
      "withdrawnRS": .optionalString(rolledBack), "failure": .optionalString(failure),
      "failedRS": .optionalString(failed),
    ]
  }
}

extension RolloutAttempt {
  /// Returns nil if the stored attempt is invalid. The attempt then starts again.
  fileprivate init?(_ json: JSONValue) {
    guard let strategy = try? RolloutStrategy(json["strategy"]?.string ?? "") else { return nil }
    guard let candidate = json["candidateRS"]?.string, let start = json["startTime"]?.time,
      let index = json["stepIndex"]?.int, strategy.steps.indices.contains(index),
      let weight = json["weight"]?.int, (0...100).contains(weight)
    else { return nil }
    self.init(
      candidate: candidate, strategy: strategy, startTime: start, index: index, weight: weight,
      waitingSince: json["waitingSince"]?.time, stepStartTime: json["stepStartTime"]?.time)
    backgroundGates = zip(strategy.background, json["backgroundGates"]?.array ?? [])
      .map { GateProgress($0, $1) }
    if case .analysis(let gates) = step {
      stepGates = zip(gates, json["stepGates"]?.array ?? []).map { GateProgress($0, $1) }
    }
  }

  fileprivate var json: JSONValue {
    [
      "candidateRS": .string(candidate), "strategy": .string(strategy.text),
      "startTime": .string(startTime.rfc3339Micro), "stepIndex": .integer(index),
      "weight": .integer(weight), "waitingSince": .optionalString(waitingSince?.rfc3339Micro),
      "stepStartTime": .optionalString(stepStartTime?.rfc3339Micro),
      "stepGates": .array(stepGates.map(\.json)),
      "backgroundGates": .array(backgroundGates.map(\.json)),
    ]
  }
}

extension GateProgress {
  fileprivate init(_ gate: RolloutGate, _ json: JSONValue) {
    self.init(
      gate: gate, due: json["due"]?.time ?? WallTime(milliseconds: 0),
      passes: json["passes"]?.int ?? 0, failures: json["failures"]?.int ?? 0,
      lastResult: json["lastResult"]?.string ?? "")
  }

  fileprivate var json: JSONValue {
    [
      "name": .string(gate.name), "due": .string(due.rfc3339Micro), "passes": .integer(passes),
      "failures": .integer(failures), "lastResult": .string(lastResult),
    ]
  }
}
