import Base
import JSON
import Testing

@testable import DeliveryCore

@Suite struct `A rollout's progress` {
  private var progress = DeliveryCore.RolloutProgress(stable: "a")
  private var workload: RolloutWorkloadState
  private var now = WallTime(milliseconds: 1_000_000)

  init() throws {
    let steps = "[{setWeight: 5}, {pause: {duration: 10}}, {setWeight: 25}, {pause: {}}]"
    let strategy = try RolloutStrategy(
      "canary: {steps: \(steps), analysis: {metrics: [\(errorGate)]}}")
    let sets = ["a", "b", "c"].map { RolloutWorkloadState.ReplicaSet(name: "web-" + $0, hash: $0) }
    workload = RolloutWorkloadState(
      strategy: .success(strategy), replicas: 10, sets: sets, target: "b")
    supplyPods()
  }

  private var weights: [String: UInt8] { progress.trafficWeights(at: "web", in: workload) }

  private mutating func advance(seconds: Int = 0) {
    now = now.adding(.seconds(seconds))
    progress.updateProgress(workload, now: now)
  }

  private mutating func supplyPods() {
    for (index, set) in workload.sets.enumerated() {
      let count = ((progress.percents[set.hash] ?? 0) + 9) / 10
      workload.sets[index] = .init(
        name: set.name, hash: set.hash, replicas: count, available: count, hasPods: count > 0)
    }
    advance()
  }

  private mutating func measure(_ outcome: DeliveryCore.GateMeasurement) {
    for (name, _) in progress.attempt?.pendingGates ?? [] {
      progress.attempt?.record([name: outcome], at: now)
    }
    advance()
  }

  private mutating func grant(_ request: RolloutUserAction) {
    progress.apply(request, in: workload, now: now)
    advance()
  }

  @Test mutating func `waits for pods, then for pauses, then for the analysis`() {
    #expect(weights == ["a": 100, "b": 0] && progress.attempt?.pendingGates.isEmpty == true)
    supplyPods()
    advance(seconds: 9)
    #expect(weights == ["a": 95, "b": 5] && progress.percents == ["a": 100, "b": 5])
    advance(seconds: 1)
    #expect(weights["b"] == 5 && progress.percents["b"] == 25)
    supplyPods()
    grant(.promote)
    grant(.promote)
    supplyPods()
    #expect(weights["b"] == 25)
    measure(.good("0"))
    supplyPods()
    #expect(weights == ["a": 0, "b": 100] && progress.percents == ["a": 100, "b": 100])
    advance(seconds: 30)
    supplyPods()
    #expect(progress.stable == "b" && progress.hasOnlyStablePods(in: workload))
  }

  @Test mutating func `rolls back a failed canary even while paused, and retries it on request`() {
    supplyPods()
    workload.isPaused = true
    measure(.bad("0.5"))
    advance(seconds: 100)
    #expect(weights == ["a": 100, "b": 0] && progress.rolledBack == "b" && progress.attempt == nil)
    (workload.isPaused, workload.target) = (false, "a")
    advance()
    #expect(progress.summary(in: workload).phase == .degraded)
    workload.target = "b"
    advance()
    #expect(progress.attempt?.candidate == "b" && progress.failure == nil)
  }

  @Test mutating func `rolls back a version whose pods never become available`() {
    advance(seconds: 599)
    #expect(progress.rolledBack == nil)
    advance(seconds: 1)
    #expect(progress.rolledBack == "b")
  }

  @Test mutating func `undo restores the last good version, and never one that was rolled back`() {
    grant(.promoteFully)
    supplyPods()
    workload.target = "c"
    advance()
    grant(.abort)
    workload.target = "b"
    advance()
    grant(.undo)
    #expect(weights["a"] == 100 && progress.rolledBack == "b")
  }

  @Test(arguments: 1...20 as ClosedRange<UInt64>)
  mutating func `never routes more traffic than pods can serve, and round-trips its status`(
    seed: UInt64
  ) {
    var random = PRNG(seed: seed)
    for _ in 0..<200 {
      switch random.randomBelow(6) {
      case 0: workload.target = ["a", "b", "c", nil][random.randomBelow(4)]
      case 1: grant([.promote, .promote, .promoteFully, .abort, .undo][random.randomBelow(5)])
      case 2: measure(random.randomBelow(4) == 0 ? .bad("1") : .good("0"))
      case 3: advance(seconds: random.randomBelow(20))
      default: supplyPods()
      }
      #expect(weights.values.reduce(0, +) == 100)
      for (hash, weight) in weights { #expect((workload[hash]?.available ?? 0) * 10 >= weight) }
      #expect(DeliveryCore.RolloutProgress(status: progress.json) == progress)
    }
  }
}
