import Base
import JSON
import Testing

@testable import DeliveryCore

@Suite struct `A rollout's progress` {
  private var progress = DeliveryCore.Progress(stable: "a")
  private var workload: RolloutTarget
  private var now = WallTime(milliseconds: 1_000_000)

  init() throws {
    let steps = "[{setWeight: 5}, {pause: {duration: 10}}, {setWeight: 25}, {pause: {}}]"
    let strategy = try Strategy("canary: {steps: \(steps), analysis: {metrics: [\(errorGate)]}}")
    let sets = ["a", "b", "c"].map { RolloutTarget.ReplicaSet(name: "web-" + $0, hash: $0) }
    workload = RolloutTarget(strategy: .success(strategy), replicas: 10, sets: sets, target: "b")
    supplyPods()
  }

  private var weights: [String: UInt8] { progress.weights(at: "web", in: workload) }

  private mutating func pass(seconds: Int = 0) {
    now = now.adding(.seconds(seconds))
    progress.advance(workload, now: now)
  }

  private mutating func supplyPods() {
    for (index, set) in workload.sets.enumerated() {
      let count = ((progress.percents[set.hash] ?? 0) + 9) / 10
      workload.sets[index] = .init(
        name: set.name, hash: set.hash, replicas: count, available: count, hasPods: count > 0)
    }
    pass()
  }

  private mutating func measure(_ outcome: DeliveryCore.Measurement) {
    for (name, _) in progress.attempt?.openRuns ?? [] {
      progress.attempt?.take([name: outcome], at: now)
    }
    pass()
  }

  private mutating func ask(_ request: RolloutRequest) {
    progress.grant(request, in: workload, now: now)
    pass()
  }

  @Test mutating func `waits for pods, pauses and the gate, in this order`() {
    #expect(weights == ["a": 100, "b": 0] && progress.attempt?.openRuns.isEmpty == true)
    supplyPods()
    pass(seconds: 9)
    #expect(weights == ["a": 95, "b": 5] && progress.percents == ["a": 100, "b": 5])
    pass(seconds: 1)
    #expect(weights["b"] == 5 && progress.percents["b"] == 25)
    supplyPods()
    ask(.promote)
    ask(.promote)
    supplyPods()
    #expect(weights["b"] == 25)
    measure(.good("0"))
    supplyPods()
    #expect(weights == ["a": 0, "b": 100] && progress.percents == ["a": 100, "b": 100])
    pass(seconds: 30)
    supplyPods()
    #expect(progress.stable == "b" && progress.isSettled(in: workload))
  }

  @Test mutating func `takes a canary back even while paused, and tries it again when told`() {
    supplyPods()
    workload.isPaused = true
    measure(.bad("0.5"))
    pass(seconds: 100)
    #expect(weights == ["a": 100, "b": 0] && progress.withdrawn == "b" && progress.attempt == nil)
    (workload.isPaused, workload.target) = (false, "a")
    pass()
    #expect(progress.summary(in: workload).phase == .degraded)
    workload.target = "b"
    pass()
    #expect(progress.attempt?.candidate == "b" && progress.failure == nil)
  }

  @Test mutating func `takes back a version whose pods never come`() {
    pass(seconds: 599)
    #expect(progress.withdrawn == nil)
    pass(seconds: 1)
    #expect(progress.withdrawn == "b")
  }

  @Test mutating func `undoes to the last good version, never to one that was taken back`() {
    ask(.promoteFully)
    supplyPods()
    workload.target = "c"
    pass()
    ask(.abort)
    workload.target = "b"
    pass()
    ask(.undo)
    #expect(weights["a"] == 100 && progress.withdrawn == "b")
  }

  @Test(arguments: 1...20 as ClosedRange<UInt64>)
  mutating func `never gives weight beyond pods, and loses nothing in its status`(seed: UInt64) {
    var random = PRNG(seed: seed)
    for _ in 0..<200 {
      switch random.below(6) {
      case 0: workload.target = ["a", "b", "c", nil][random.below(4)]
      case 1: ask([.promote, .promote, .promoteFully, .abort, .undo][random.below(5)])
      case 2: measure(random.below(4) == 0 ? .bad("1") : .good("0"))
      case 3: pass(seconds: random.below(20))
      default: supplyPods()
      }
      #expect(weights.values.reduce(0, +) == 100)
      for (hash, weight) in weights { #expect((workload[hash]?.available ?? 0) * 10 >= weight) }
      #expect(DeliveryCore.Progress(status: progress.json) == progress)
    }
  }
}
