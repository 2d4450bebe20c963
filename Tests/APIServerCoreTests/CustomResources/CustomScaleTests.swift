import Base
import HTTP
import JSON
import Objects
import ReconcilerKit
import Reconcilers
import Testing

@testable import APIServerCore

/// The Pool `web` has its desired size at `spec.size.wanted`. Its `spec.replicas` is unused.
@Suite struct `The scale subresource of a custom kind` {
  private typealias Cluster = CRDCluster
  private let cluster = CRDCluster()
  private var harness: APIHarness { cluster.harness }
  private static let web = Cluster.path("Pool") + "/web"
  private static let pods = "/api/v1/namespaces/default/pods"
  private static let autoscalers =
    "/apis/autoscaling/v2/namespaces/default/horizontalpodautoscalers"
  private static let budgets = "/apis/policy/v1/namespaces/default/poddisruptionbudgets"
  private static let paths: JSONValue = [
    "specReplicasPath": ".spec.size.wanted", "statusReplicasPath": ".status.size",
    "labelSelectorPath": ".status.selector",
  ]

  private static func versions(scale: JSONValue?) -> [JSONValue] {
    let subresources: JSONValue = scale.map { ["status": [:], "scale": $0] } ?? ["status": [:]]
    return [Cluster.version("v1", ["subresources": subresources])]
  }

  /// Creates the Pool and three ready pods, each of which requests 100m.
  private func createPool(scale: JSONValue? = paths, size: JSONValue = ["wanted": 3]) {
    cluster.define("Pool", versions: Self.versions(scale: scale))
    let pool = cluster.create("Pool", "web", ["spec": ["size": size, "replicas": 9]]).json
    cluster.patch(Self.web + "/status", ["status": ["size": 3, "selector": "app in (web)"]])
    let owner: JSONValue = [
      "apiVersion": "e.example/v1", "kind": "Pool", "name": "web",
      "uid": pool["metadata"]?["uid"] ?? .null, "controller": true,
    ]
    let container: JSONValue = [
      "name": "main", "image": "i", "resources": ["requests": ["cpu": "100m"]],
    ]
    let now = JSONValue.string(harness.moment.wall.rfc3339)
    let status: JSONValue = [
      "phase": "Running", "startTime": now,
      "conditions": [["type": "Ready", "status": "True", "lastTransitionTime": now]],
    ]
    for name in ["a", "b", "c"] {
      let metadata: JSONValue = [
        "name": .string(name), "labels": ["app": "web"], "ownerReferences": [owner],
      ]
      create(Self.pods, ["metadata": metadata, "spec": ["containers": [container]]])
      #expect(cluster.patch("\(Self.pods)/\(name)/status", ["status": status]).code == 200)
    }
  }

  private func create(_ path: String, _ body: JSONValue) {
    let response = harness.send("POST", path, body: body)
    #expect(response.code == 201, "\(response.body)")
  }

  // MARK: - Autoscalers

  /// Runs an autoscaler with a target of 50m per pod while each uses 100m, and returns its
  /// conditions.
  private func autoscale() throws -> [String] {
    let target: JSONValue = ["type": "Utilization", "averageUtilization": 50]
    let spec: JSONValue = [
      "scaleTargetRef": ["apiVersion": "e.example/v1", "kind": "Pool", "name": "web"],
      "maxReplicas": 20,
      "metrics": [["type": "Resource", "resource": ["name": "cpu", "target": target]]],
    ]
    create(Self.autoscalers, ["metadata": ["name": "h"], "spec": spec])
    harness.advance(.seconds(15))
    let window = UsageWindow(end: harness.moment.wall, length: .seconds(10))
    let use = ["main": ResourceUsage(cpuNanocores: 100_000_000, memoryBytes: 1 << 20)]
    let reconciler = HarnessReconciler(AutoscalerReconciler(), on: harness)
    reconciler.usage = .measured(
      (cluster.get(Self.pods).json["items"]?.array ?? []).map {
        PodUsage(uid: $0["metadata"]?["uid"]?.string ?? "", window: window, containers: use)
      })
    try reconciler.runUntilIdle()
    return Cluster.conditions(of: cluster.get(Self.autoscalers + "/h").json)
  }

  @Test func `an autoscaler finds the object's pods and sets its replica count`() throws {
    createPool()
    let conditions = try autoscale()
    #expect(conditions.first?.hasPrefix("AbleToScale True SucceededRescale") == true)
    #expect(cluster.get(Self.web + "/scale").json["spec"] == ["replicas": 6])
    let pool = cluster.get(Self.web).json
    #expect(pool["spec"] == ["size": ["wanted": 6], "replicas": 9])
    #expect(pool["metadata"]?["generation"] == 2)
  }

  @Test(
    arguments: [
      (nil, ["wanted": 3], "has no scale subresource"),
      (WebhookScenario.merged(paths, ["labelSelectorPath": nil]), ["wanted": 3], "valid selector"),
      (paths, [:], #"the spec replicas field ".spec.size.wanted" does not exist"#),
    ] as [(JSONValue?, JSONValue, String)])
  func `an autoscaler reports FailedGetScale if the scale subresource is missing or incomplete`(
    scale: JSONValue?, size: JSONValue, text: String
  )
    throws
  {
    createPool(scale: scale, size: size)
    let condition = try autoscale().first ?? ""
    #expect(condition.hasPrefix("AbleToScale False FailedGetScale") && condition.hasSuffix(text))
    #expect(cluster.get(Self.web).json["spec"]?["size"] == size)
  }

  // MARK: - Budgets

  private func createBudget() throws -> HarnessReconciler {
    let spec: JSONValue = ["maxUnavailable": 1, "selector": ["matchLabels": ["app": "web"]]]
    create(Self.budgets, ["metadata": ["name": "b"], "spec": spec])
    let reconciler = HarnessReconciler(DisruptionReconciler(), on: harness)
    try reconciler.runUntilIdle()
    return reconciler
  }

  private var budget: JSONValue { cluster.get(Self.budgets + "/b").json }

  /// The expected pods, the desired healthy pods and the allowed disruptions.
  private var counts: [Int64?] {
    ["expectedPods", "desiredHealthy", "disruptionsAllowed"].map { budget["status"]?[$0]?.int64 }
  }

  private func evict(_ name: String) -> Int {
    let eviction: JSONValue = ["metadata": ["name": .string(name)]]
    return harness.send("POST", "\(Self.pods)/\(name)/eviction", body: eviction).code
  }

  @Test func `a disruption budget takes its expected pod count from the current replica count`()
    throws
  {
    createPool(size: ["wanted": 4])
    let reconciler = try createBudget()
    #expect(counts == [4, 3, 0] && evict("a") == 429)
    cluster.patch(Self.web + "/scale", ["spec": ["replicas": 3]])
    try reconciler.runUntilIdle()
    #expect(counts == [3, 2, 1])
    #expect([evict("a"), evict("b")] == [201, 429])
  }

  @Test func `a disruption budget reacts when the CRD gains or loses the subresource`() throws {
    createPool(scale: nil)
    let reconciler = try createBudget()
    let failure = [
      "DisruptionAllowed False SyncFailed pools.e.example does not implement the scale subresource"
    ]
    #expect(Cluster.conditions(of: budget) == failure)
    func redefine(scale: JSONValue?) throws {
      let patch: JSONValue = ["spec": ["versions": .array(Self.versions(scale: scale))]]
      #expect(cluster.patch(Cluster.definitions + "/pools.e.example", patch).code == 200)
      try reconciler.runUntilIdle()
    }
    try redefine(scale: Self.paths)
    #expect(counts == [3, 2, 1])
    try redefine(scale: nil)
    #expect(Cluster.conditions(of: budget) == failure && evict("a") == 429)
  }

  @Test func `a disruption budget allows no disruption while the object has no replica count`()
    throws
  {
    createPool(size: [:])
    let reconciler = try createBudget()
    #expect(
      Cluster.conditions(of: budget) == [
        #"DisruptionAllowed False SyncFailed the spec replicas field ".spec.size.wanted" "#
          + "does not exist"
      ])
    cluster.patch(Self.web + "/scale", ["spec": ["replicas": 3]])
    try reconciler.runUntilIdle()
    #expect(counts == [3, 2, 1])
  }
}
