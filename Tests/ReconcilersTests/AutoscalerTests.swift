import Base
import JSON
import Objects
import ReconcilerKit
import Testing

@testable import Reconcilers

/// A workload `web` whose pods request 100m, and its autoscaler with a target of 50%.
struct AutoscaledWorld {
  static let key = ObjectKey(.horizontalPodAutoscaler, namespace: "a", name: "web")
  var world: World
  let target: ObjectKey

  /// `spec` is merged into the autoscaler's spec. Nothing is decided before the first period.
  init(_ kind: Kind = .replicaSet, replicas: Int64, _ spec: JSONValue = [:], seed: UInt64 = 1) {
    target = ObjectKey(kind, namespace: "a", name: "web")
    world = World([AutoscalerReconciler()], seed: seed)
    world.create(["apiVersion": "v1", "kind": "Namespace", "metadata": ["name": "a"]])
    let labels: JSONValue = ["app": "web"]
    world.create([
      "apiVersion": .string(kind.apiVersion), "kind": .string(kind.name),
      "metadata": ["name": "web", "namespace": "a"],
      "spec": [
        "replicas": .number(replicas),
        "selector": kind == .replicationController ? labels : ["matchLabels": labels],
        "template": ["metadata": ["labels": labels], "spec": Self.podSpec],
      ],
    ])
    followReplicas()
    addAutoscaler("web", spec)
  }

  static let podSpec: JSONValue = [
    "containers": [["name": "main", "image": "i", "resources": ["requests": ["cpu": "100m"]]]]
  ]
  static let halfOfRequest = metric("cpu", ["type": "Utilization", "averageUtilization": 50])

  static func metric(_ name: JSONValue, _ target: JSONValue) -> JSONValue {
    ["type": "Resource", "resource": ["name": name, "target": target]]
  }

  var replicas: Int64 { world.store[target]?.json["spec"]?["replicas"]?.int64 ?? -1 }
  var conditions: RawConditions { RawConditions(world.store[Self.key]?.json["status"]) }
  var reasons: [String] { conditions.list.compactMap { $0["reason"]?.string } }
  var events: [String] {
    world.store.objects(.event).compactMap { $0.json["reason"]?.string }.sorted()
  }

  mutating func addAutoscaler(_ name: JSONValue, _ more: JSONValue = [:]) {
    var spec: JSONValue = [
      "scaleTargetRef": [
        "apiVersion": .string(target.kind.apiVersion), "kind": .string(target.kind.name),
        "name": "web",
      ],
      "maxReplicas": 20, "metrics": [Self.halfOfRequest],
    ]
    for member in more.object?.members ?? [] { spec = spec.setting([member.name], member.value) }
    world.create([
      "apiVersion": "autoscaling/v2", "kind": "HorizontalPodAutoscaler",
      "metadata": ["name": name, "namespace": "a"], "spec": spec,
    ])
  }

  /// Runs one period for each load, in millicores shared by all pods. Returns the replica counts.
  @discardableResult
  mutating func run(_ loads: [Int64]) -> [Int64] {
    loads.map { load in
      let pods = world.store.objects(.pod)
      world.advanceTime(seconds: 15)
      let share = ResourceUsage(
        cpuNanocores: load * 1_000_000 / max(1, replicas), memoryBytes: 1 << 20)
      let window = UsageWindow(end: world.now, length: .seconds(10))
      world.usage = .measured(
        pods.map { PodUsage(uid: $0.meta.uid, window: window, containers: ["main": share]) })
      world.runUntilIdle(nodes: false)
      followReplicas()
      return replicas
    }
  }

  private mutating func followReplicas() {
    for pod in world.store.objects(.pod).dropFirst(Int(replicas)) {
      world.apply(WriteStep([.delete(pod, DeleteOptions())]))
    }
    for number in world.store.objects(.pod).count..<Int(replicas) {
      let key = ObjectKey(.pod, namespace: "a", name: "web-\(100 + number)")
      world.create([
        "apiVersion": "v1", "kind": "Pod", "spec": Self.podSpec,
        "metadata": ["name": .string(key.name), "namespace": "a", "labels": ["app": "web"]],
      ])
      world.edit(key, ["status", "startTime"], .string(world.now.rfc3339))
      if let pod = world.store[key] { world.setReady(pod, true) }
    }
    world.runUntilIdle(nodes: false)
  }
}

@Suite struct `The horizontal pod autoscaler` {
  private static let external: JSONValue = [
    "type": "External",
    "external": ["metric": ["name": "queue"], "target": ["type": "Value", "value": "1"]],
  ]

  private func periods(_ count: Int, _ value: Int64) -> [Int64] {
    Array(repeating: value, count: count)
  }

  @Test(arguments: WorkloadScale.kinds)
  func `the autoscaler scales up immediately, and down after five minutes`(kind: Kind) {
    var cluster = AutoscaledWorld(kind, replicas: 3)
    #expect(cluster.run([150, 165, 300, 300]) == [3, 3, 6, 6])
    let revision = cluster.world.revision
    cluster.run([300, 300])
    #expect(cluster.world.revision == revision)
    #expect(cluster.run(periods(19, 90)) == periods(19, 6))
    #expect(cluster.reasons == ["ScaleDownStabilized", "ValidMetricFound", "DesiredWithinRange"])
    #expect(cluster.run([90]) == [2])
    #expect(cluster.events == ["SuccessfulRescale", "SuccessfulRescale"])
  }

  @Test(arguments: 1...4 as ClosedRange<UInt64>)
  func `restarting after each write changes no result and causes no early scale-down`(seed: UInt64)
  {
    var cluster = AutoscaledWorld(replicas: 3, seed: seed)
    cluster.world.restartsAfterEachWrite = true
    #expect(cluster.run([150, 300, 300] + periods(19, 90)) == [3] + periods(21, 6))
    #expect(cluster.run(periods(3, 90)).last == 2)
    #expect(cluster.events == ["SuccessfulRescale", "SuccessfulRescale"])
  }

  @Test func `the autoscaler respects spec.behavior, minReplicas and maxReplicas`() {
    let two: JSONValue = ["type": "Pods", "value": 2, "periodSeconds": 30]
    let quarter: JSONValue = ["type": "Percent", "value": 25, "periodSeconds": 30]
    func up(_ rules: JSONValue) -> JSONValue { ["behavior": ["scaleUp": rules]] }
    func down(_ rules: JSONValue) -> JSONValue {
      ["behavior": ["scaleDown": rules.setting(["stabilizationWindowSeconds"], 0)]]
    }
    let cases: [(spec: JSONValue, load: Int64, sizes: [Int64], reason: String)] = [
      ([:], 9000, [1, 4, 8, 16, 20], "TooManyReplicas"),
      (up([:]), 9000, [1, 5, 10], "ScaleUpLimit"),
      (up(["policies": [two, quarter]]), 9000, [7, 9, 9, 12], "ScaleUpLimit"),
      (
        up(["policies": [two, quarter], "selectPolicy": "Min"]), 9000, [2, 3, 3, 4], "ScaleUpLimit"
      ),
      (up(["selectPolicy": "Disabled"]), 9000, [2, 2], "ScaleUpLimit"),
      (up(["stabilizationWindowSeconds": 30]), 200, [2, 2, 2], "ScaleUpStabilized"),
      (up(["stabilizationWindowSeconds": 30]), 200, [2, 2, 2, 4], "SucceededRescale"),
      (up(["tolerance": "0.01"]), 104, [2, 3], "SucceededRescale"),
      (down([:]), 0, [9, 1], "TooFewReplicas"),
      (down(["policies": [two, quarter]]), 0, [10, 7, 7, 5], "ScaleDownLimit"),
      (down(["selectPolicy": "Disabled"]), 0, [3, 3], "ScaleDownLimit"),
      (["minReplicas": 3], 0, [1, 3], "SucceededRescale"),
      (["maxReplicas": 3], 9000, [5, 3], "SucceededRescale"),
      ([:], 9000, [0, 0], "ScalingDisabled"),
    ]
    for (spec, load, sizes, reason) in cases {
      var cluster = AutoscaledWorld(replicas: sizes[0], spec)
      let found = cluster.run(periods(sizes.count - 1, load))
      #expect(found == Array(sizes.dropFirst()), "\(spec.text())")
      #expect(cluster.reasons.contains(reason), "\(spec.text())")
    }
  }

  @Test func `the highest metric wins, and a failing metric allows only scale-up`() {
    let memory = AutoscaledWorld.metric(
      "memory", ["type": "AverageValue", "averageValue": "512Ki"])
    var both = AutoscaledWorld(replicas: 2, ["metrics": [AutoscaledWorld.halfOfRequest, memory]])
    #expect(both.run([150]) == [4])
    var cluster = AutoscaledWorld(
      replicas: 2, ["metrics": [Self.external, AutoscaledWorld.halfOfRequest]])
    #expect(cluster.run([200] + periods(25, 0)) == periods(26, 4))
    let active = cluster.conditions["ScalingActive"]
    #expect(active?["status"] == "False")
    #expect(active?["message"]?.string?.contains("there is no source of metrics") == true)
    #expect(
      cluster.events == [
        "FailedComputeMetricsReplicas", "FailedGetExternalMetric", "SuccessfulRescale",
      ])
  }

  @Test
  func `the autoscaler reports an ambiguous selector or a missing target, and does not scale`() {
    var cluster = AutoscaledWorld(replicas: 2)
    cluster.run([100])
    cluster.addAutoscaler("rival")
    cluster.world.runUntilIdle(nodes: false)
    #expect(cluster.run([200]) == [2])
    #expect(cluster.reasons.contains("AmbiguousSelector"))
    cluster.world.delete(ObjectKey(.horizontalPodAutoscaler, namespace: "a", name: "rival"))
    cluster.world.runUntilIdle(nodes: false)
    #expect(cluster.run([200]) == [4])
    cluster.world.delete(cluster.target)
    cluster.world.runUntilIdle(nodes: false)
    cluster.world.advanceTime(seconds: 15)
    cluster.world.runUntilIdle(nodes: false)
    #expect(cluster.reasons.first == "FailedGetScale")
  }
}
