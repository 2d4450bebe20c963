import Base
import JSON
import KubeClientCore
import Testing

@testable import DeliveryCore

let errorGate =
  "{name: errors, successCondition: result < 0.05, provider: {prometheus: {query: q}}}"

@Suite struct `A rollout strategy` {
  @Test func `parses steps in the Argo Rollouts format, and appends a final step with weight 100`()
    throws
  {
    let strategy = try RolloutStrategy(
      """
      canary:
        maxSurge: 25%
        steps:
        - setWeight: 20
        - pause: {duration: 10}
        - pause: {duration: 1h30m}
        - pause:
      """)
    #expect(
      strategy.steps == [
        .weight(20), .pause(.seconds(10)), .pause(.seconds(5400)), .pause(nil), .weight(100),
      ])
    #expect(strategy.steps.indices.map(strategy.replicaPercent) == [20, 20, 20, 20, 100])
    #expect(try RolloutStrategy("blueGreen").replicaPercent(at: 0) == 100)
  }

  @Test(arguments: [
    ("", ""), ("purple", ""), ("{canary: {}, blueGreen: {}}", ""), ("canary: [", ""),
    ("canary: {analysys: {}}", ".canary.analysys"),
    ("canary: {steps: [{setWeight: 101}]}", ".canary.steps[0].setWeight"),
    ("canary: {steps: [{pause: 5m}]}", ".canary.steps[0].pause"),
    ("canary: {steps: [{pause: {duration: -1}}]}", ".canary.steps[0].pause.duration"),
    ("canary: {analysis: {templates: []}}", ".canary.analysis.templates"),
    ("canary: {analysis: {}}", ".canary.analysis.metrics"),
    ("blueGreen: {autoPromotionEnabled: 'false'}", ".blueGreen.autoPromotionEnabled"),
  ])
  func `reports the path of an invalid field`(text: String, path: String) {
    #expect(
      #expect(throws: JSONFieldError.self) { try RolloutStrategy(text) }?.path == "strategy" + path)
  }

  @Test func `a randomly mutated strategy is either rejected or ends at weight 100`() {
    var random = PRNG(seed: 1)
    let valid = Array("canary: {steps: [{setWeight: 5}], analysis: {metrics: [\(errorGate)]}}".utf8)
    for _ in 0..<3000 {
      var bytes = valid
      bytes[random.randomBelow(bytes.count)] = UInt8(random.randomBelow(128))
      guard let strategy = try? RolloutStrategy(String(decoding: bytes, as: UTF8.self)) else {
        continue
      }
      #expect(strategy.steps.last == .weight(100))
    }
  }

  @Test(arguments: [
    ("result < 0.05", ["0.01"], true), ("result[0]>=0.95", ["0.95", "1"], true),
    ("result < 0.05", ["0.01", "0.05"], false), ("result < 0.05", [], false),
    ("result != 1", ["NaN"], false), ("result < 0.05", ["+Inf"], false),
  ])
  func `passes a success condition only if all values are numbers within its bound`(
    text: String, values: [String], passes: Bool
  ) throws {
    let condition = try SuccessCondition(JSONField(.string(text), path: ""))
    let result = JSONValue.array(values.map { ["value": [1, .string($0)]] })
    let response: JSONValue = ["data": ["resultType": "vector", "result": result]]
    let measurement = condition.evaluate(.success(Bytes(response.text())))
    #expect((measurement == .good(values.first ?? "")) == passes)
    #expect(condition.evaluate(.failure(APIFailure("no"))) == .bad("the metrics query failed: no"))
  }
}
