import Base
import JSON
import Objects
import Testing

@testable import NodeAgentCore

/// The rules are those of Kubernetes' "Node-pressure Eviction".
@Suite struct `A node under pressure` {
  private var settings: EvictionSettings {
    var settings = EvictionSettings()
    settings.hard[.memory] = EvictionThreshold("100")
    settings.soft[.memory] = EvictionThreshold("200")
    settings.softPeriods[.memory] = .seconds(10)
    settings.minimumReclaim[.memory] = EvictionThreshold("20")
    settings.podGraceSecondsMax = 20
    settings.transitionPeriod = .seconds(60)
    return settings
  }

  private func resources(_ available: Int64) -> [PressureSignal: AvailableResource] {
    [.memory: AvailableResource(available: available, capacity: 1000)]
  }

  @Test func `a threshold is an amount, a percentage, or the smaller of the two`() {
    let rows: [(String, Int64?)] = [
      ("1Ki", 1024), ("7.5%", 750), ("5%:100", 100), ("5%:1Gi", 500), ("100%", 0), ("", nil),
      ("101%", nil), ("-1", nil), ("nan%", nil), ("5%:6%", nil), ("5%:", nil), ("much", nil),
    ]
    for (text, amount) in rows {
      #expect(EvictionThreshold(text)?.absoluteAmount(of: 10_000) == amount, "\(text)")
    }
    var random = PRNG(seed: 1)
    let pieces = ["9", "99.999999999999999", "0", ".", "%", ":", "-", "e", "Ei", "inf", "0x"]
    for _ in 0..<2_000 {
      let text = (0..<random.randomBelow(6)).map { _ in pieces[random.randomBelow(pieces.count)] }
        .joined()
      #expect(EvictionThreshold(text)?.absoluteAmount(of: .max) ?? 0 >= 0, "\(text)")
    }
  }

  @Test func `soft thresholds have a grace period, and conditions have a transition period`() {
    let rows: [(second: Int64, available: Int64, graces: [Int], isPressed: Bool)] = [
      (0, 200, [], false), (1, 199, [], true), (5, 220, [], true),
      // The soft threshold's grace period starts again.
      (6, 199, [], true), (15, 199, [], true), (16, 199, [20], true),
      // Both thresholds stay crossed until 20 more are available.
      (17, 99, [1, 20], true), (18, 119, [1, 20], true), (19, 120, [20], true),
      (78, 220, [], true), (79, 200, [], false),
    ]
    var gauge = PressureTracker(settings)
    for row in rows {
      gauge.update(resources(row.available), now: Instant(nanoseconds: row.second * 1_000_000_000))
      #expect(
        gauge.metThresholds.map(\.terminationSettings.graceSecondsMax) == row.graces, "\(row)")
      #expect(gauge.pressures.contains(.memory) == row.isPressed, "\(row)")
    }
    var uncounted = PressureTracker(settings)
    uncounted.update(
      [.memory: AvailableResource(available: 0, capacity: 0)], now: Instant(nanoseconds: 0))
    #expect(uncounted.pressures.isEmpty)
  }

  private func spec(priority: Int64 = 0, request: Int64 = 0) -> JSONValue {
    let resources: JSONValue = ["requests": ["memory": .string("\(request)Mi")]]
    return [
      "priority": .number(JSONNumber(priority)),
      "containers": [["name": "main", "resources": resources]],
    ]
  }

  @Test func `pods that exceed their requests are evicted first, then by priority, then by usage`()
  {
    let rows: [(uid: String, priority: Int64, request: Int64, use: Int64)] = [
      ("a", -5, 900, 800), ("b", 9, 0, 700), ("c", 0, 500, 600), ("d", 0, 10, 200),
      ("e", 2_000_000_000, 0, 999), ("f", 1, 5, 5),
    ]
    let pods = rows.map { row in
      let spec = spec(priority: row.priority, request: row.request)
      return MetEvictionThreshold.EvictionCandidate(
        uid: row.uid, rank: EvictionRank(.init(value: spec)),
        requests: PodRequirements(.init(value: spec)).requests,
        usage: PodResourceUsage(total: row.use << 20, containers: ["main": row.use << 20]))
    }
    func metThreshold(_ signal: PressureSignal) -> MetEvictionThreshold {
      MetEvictionThreshold(
        signal: signal, threshold: 100 << 20, available: 5 << 10, terminationSettings: .immediate)
    }
    for (signal, expected) in [(PressureSignal.memory, "dcbaf"), (.processes, "acdfb")] {
      var evicted: [String] = []
      while let next = metThreshold(signal).selectPodToEvict(
        among: pods.filter { !evicted.contains($0.uid) })
      {
        evicted.append(next.uid)
      }
      #expect(evicted.joined() == expected)
    }
    let cause = "The node was low on resource: memory. Threshold quantity: 100Mi, available: 5Ki. "
    let use = "Container main was using 200Mi, request is 10Mi, has larger consumption of memory. "
    #expect(metThreshold(.memory).evictionFailure(of: pods[0]).message == cause)
    #expect(metThreshold(.memory).evictionFailure(of: pods[3]).message == cause + use)
  }

  @Test func `a node under pressure rejects new pods, with the kubelet's exceptions`() {
    let tolerant: JSONValue = ["tolerations": [["operator": "Exists"]]]
    let rows: [(JSONValue, Set<PressureCondition>, String?)] = [
      (spec(), [], nil), (spec(), [.memory], "MemoryPressure"), (spec(request: 1), [.memory], nil),
      (tolerant, [.memory], nil), (tolerant, [.processes], "PIDPressure"),
      (spec(request: 1), [.disk, .memory], "MemoryPressure DiskPressure"),
      (spec(priority: 2_000_000_000), [.disk], nil),
    ]
    for (spec, pressures, named) in rows {
      let rejection = EvictionRank(.init(value: spec)).admissionFailure(
        under: pressures, requirements: PodRequirements(.init(value: spec)))
      #expect(rejection?.message == named.map { "The node had condition: [\($0)]. " })
    }
  }

  @Test func `one pod is evicted at a time, and a hard threshold shortens its grace period`() throws
  {
    var harness = NodeHarness { $0.agent.eviction = settings }
    harness.start()
    for uid in ["large", "small"] { harness.putPod(uid) }
    func advance(seconds: Int, available: Int64) {
      let usage = ["large": PodResourceUsage(total: 9), "small": PodResourceUsage(total: 1)]
      for _ in 0..<seconds {
        harness.send(.resourcesMeasured(resources(available), podUsage: usage))
        harness.advance(.seconds(1))
      }
    }
    advance(seconds: 13, available: 150)
    #expect(try harness.condition("MemoryPressure", of: "node")?["status"] == "True")
    #expect(try harness.condition("Ready", of: "pods/large")?["status"] == "False")
    #expect(harness.stopGraceMilliseconds("large") == nil)
    harness.killAgent()
    harness.start()
    advance(seconds: 1, available: 50)
    advance(seconds: 9, available: 500)
    #expect(harness.stopGraceMilliseconds("large") == 1000 && harness.running("small") == 1)
    #expect(try harness.report("large")?["status"]?["reason"] == "Evicted")
    #expect(harness.podEvents.map(\.reason) == ["Evicted"])
  }

  @Test func `a hard eviction does not wait for connection draining`() {
    var harness = NodeHarness {
      $0.agent.eviction = settings
      $0.agent.eviction.softPeriods = [:]
      $0.agent.eviction.podGraceSecondsMax = 0
    }
    harness.start()
    harness.putPod("web")
    harness.advance(.seconds(2))
    for (available, grace) in [(150, nil), (50, 1000)] as [(Int64, Int64?)] {
      harness.send(.resourcesMeasured(resources(available), podUsage: ["web": PodResourceUsage()]))
      harness.advance(.seconds(1))
      #expect(harness.stopGraceMilliseconds("web") == grace)
    }
  }

  @Test func `a slowly terminating pod gets a shorter grace period before any other is evicted`() {
    var harness = NodeHarness(seed: 3) {
      $0.agent.eviction = settings
      $0.runtime.stopMillisecondsMax = 1_000_000_000
    }
    harness.start()
    for uid in ["large", "small"] { harness.putPod(uid, grace: 600) }
    harness.advance(.seconds(2))
    harness.putPod("large", grace: 600, metadata: [("deletionTimestamp", "2026-01-01T00:00:00Z")])
    harness.advance(.seconds(60))
    for _ in 0..<2 {
      #expect(harness.running("large") == 1)
      harness.send(
        .resourcesMeasured(
          resources(50),
          podUsage: ["large": PodResourceUsage(total: 9), "small": PodResourceUsage()]))
    }
    harness.advance(.seconds(5))
    #expect(["large", "small"].map(harness.running) == [0, 1])
  }
}
