import Base
import JSON
import Objects
import ReconcilerKit
import Testing

@testable import Reconcilers

@Suite struct `The scheduler` {
  private let scheduler = Scheduler()

  /// Returns the node that the pod `p` is bound to, or its unschedulable message.
  private func outcome(_ nodes: [JSONValue], _ pods: [JSONValue]) -> String {
    var scenario = NodeScenario([scheduler])
    for json in nodes + pods { scenario.put(json) }
    scenario.runUntilIdle()
    guard let pod = scenario.pod("p") else { return "no pod" }
    if let node = pod.pod?.node, !node.isEmpty { return node }
    return pod.condition("PodScheduled")?["message"]?.string ?? ""
  }

  // MARK: - Binding

  @Test func `binding a pod requires an unchanged pod and node, and records an Event`() throws {
    var scenario = NodeScenario()
    scenario.put(nodeObject("n1"))
    scenario.put(podObject("p"))
    let pod = try #require(scenario.pod("p"))
    let node = try #require(scenario.node("n1"))
    let plan = scenario.plan(scheduler, .everything)
    #expect(
      plan
        == ReconcilePlan(
          [
            WriteStep(
              [.bind(pod: pod, node: "n1")], guards: [.unchanged(node)],
              event: PlannedEvent(
                regarding: pod, reason: "Scheduled",
                message: "Successfully assigned default/p to n1"))
          ], order: .independent))
    try scenario.apply(plan.steps[0])
    #expect(scenario.pod("p")?.pod?.node == "n1")
    #expect(scenario.plan(scheduler, .everything) == .nothing)
  }

  @Test func `a node that was cordoned after planning gets no pod`() throws {
    var scenario = NodeScenario()
    scenario.put(nodeObject("n1"))
    scenario.put(podObject("p"))
    let plan = scenario.plan(scheduler, .everything)
    scenario.put(nodeObject("n1", spec: ["unschedulable": true]))
    #expect(throws: ClusterView.CompareFailure.self) { try scenario.apply(plan.steps[0]) }
  }

  @Test(arguments: [
    podObject("p", meta: ["deletionTimestamp": "2023-11-14T22:13:20Z"]),
    podObject("p", spec: ["schedulingGates": [["name": "wait"]]]),
    podObject("p", spec: ["schedulerName": "other"]),
    podObject("p", status: ["phase": "Failed"]),
    podObject("p", node: "n9"),
  ])
  func `gated, terminating, terminal, bound and other schedulers' pods are skipped`(
    _ pod: JSONValue
  ) {
    var scenario = NodeScenario([scheduler])
    scenario.put(nodeObject("n1"))
    scenario.put(pod)
    scenario.runUntilIdle()
    #expect(scenario.committed.isEmpty)
  }

  @Test func `a scheduled pod reduces the capacity for later pods in the same batch`() {
    var scenario = NodeScenario([scheduler])
    for name in ["n1", "n2"] { scenario.put(nodeObject(name, cpu: "1")) }
    for index in 0..<3 { scenario.put(podObject("p\(index)", requests: ["cpu": "600m"])) }
    let plan = scenario.plan(scheduler, .everything)
    let binds = plan.steps.compactMap { step -> String? in
      if case .bind(_, let node) = step.intents[0] { node } else { nil }
    }
    #expect(binds.sorted() == ["n1", "n2"])
    #expect(plan.steps.count == 3)
  }

  @Test func `pods are scheduled by priority, then age, then name`() {
    var scenario = NodeScenario()
    scenario.put(nodeObject("n1", cpu: "1"))
    let request: JSONValue = ["cpu": "400m"]
    let times = ["c": "2023-11-14T10:00:00Z", "b": "2023-11-14T09:00:00Z"]
    for name in ["a", "b", "c", "d"] {
      let meta: JSONValue = ["creationTimestamp": .string(times[name] ?? "2023-11-14T11:00:00Z")]
      let priority: JSONValue = name == "d" ? 1000 : 0
      scenario.put(podObject(name, requests: request, meta: meta, spec: ["priority": priority]))
    }
    let bound = scenario.plan(scheduler, .everything).steps.compactMap { step -> String? in
      if case .bind(let pod, _) = step.intents[0] { pod.meta.name } else { nil }
    }
    #expect(bound == ["d", "b"])
  }

  @Test func `the same seed selects the same nodes, and another seed selects others`() {
    func nodes(seed: UInt64) -> [String?] {
      var scenario = NodeScenario([scheduler], seed: seed)
      for index in 0..<8 { scenario.put(nodeObject("n\(index)")) }
      for index in 0..<8 { scenario.put(podObject("p\(index)")) }
      scenario.runUntilIdle()
      return (0..<8).map { scenario.pod("p\($0)")?.pod?.node }
    }
    #expect(nodes(seed: 5) == nodes(seed: 5))
    #expect(Set((1...5).map(nodes)).count > 1)
  }

  // MARK: - Filters, with Kubernetes' messages

  @Test func `the unschedulable message counts the nodes for each reason, in sorted order`() {
    let tainted: JSONValue = ["taints": [["key": "a", "value": "b", "effect": "NoSchedule"]]]
    let nodes = [
      nodeObject("n1", cpu: "1"), nodeObject("n2", spec: tainted), nodeObject("n3", spec: tainted),
    ]
    #expect(
      outcome(nodes, [podObject("p", requests: ["cpu": "2"])])
        == "0/3 nodes are available: 1 Insufficient cpu, 2 node(s) had untolerated taint {a: b}.")
  }

  @Test func `a cluster without nodes gives the message that no nodes are available`() {
    #expect(outcome([], [podObject("p")]) == "no nodes available to schedule pods")
  }

  static let filterFailures: [(node: JSONValue, pod: JSONValue, reason: String)] = [
    (
      nodeObject("n", spec: ["unschedulable": true]), podObject("p"), "node(s) were unschedulable"
    ),
    (
      nodeObject("n", spec: ["taints": [["key": "k", "effect": "NoExecute"]]]), podObject("p"),
      "node(s) had untolerated taint {k: }"
    ),
    (
      nodeObject("n", labels: ["disk": "hdd"]),
      podObject("p", spec: ["nodeSelector": ["disk": "ssd"]]),
      "node(s) didn't match Pod's node affinity/selector"
    ),
    (
      nodeObject("n", labels: ["zone": "a"]),
      podObject("p", spec: required([["key": "zone", "operator": "NotIn", "values": ["a"]]])),
      "node(s) didn't match Pod's node affinity/selector"
    ),
    (
      nodeObject("n"), podObject("p", requests: ["hugepages-2Mi": "2Mi"]),
      "Insufficient hugepages-2Mi"
    ),
    (nodeObject("n", pods: "0"), podObject("p"), "Too many pods"),
    (
      nodeObject("n", memory: "1Gi"), podObject("p", requests: ["memory": "1025Mi"]),
      "Insufficient memory"
    ),
    (
      nodeObject("n"), podObject("p", requests: ["ephemeral-storage": "1"]),
      "Insufficient ephemeral-storage"
    ),
    (
      nodeObject("n"), podObject("p", requests: ["nvidia.com/gpu": "1"]),
      "Insufficient nvidia.com/gpu"
    ),
    (
      nodeObject("n", cpu: "1", memory: "1Gi"),
      podObject("p", requests: ["cpu": "2", "memory": "2Gi"]),
      "Insufficient cpu, 1 Insufficient memory"
    ),
  ]

  @Test(arguments: filterFailures.indices)
  func `each filter reports Kubernetes' reason for rejecting a node`(_ index: Int) {
    let row = Self.filterFailures[index]
    #expect(outcome([row.node], [row.pod]) == "0/1 nodes are available: 1 \(row.reason).")
  }

  static func required(_ expressions: JSONValue) -> JSONValue {
    [
      "affinity": [
        "nodeAffinity": [
          "requiredDuringSchedulingIgnoredDuringExecution": [
            "nodeSelectorTerms": [["matchExpressions": expressions]]
          ]
        ]
      ]
    ]
  }

  static let tolerated: [(node: JSONValue, pod: JSONValue)] = [
    (
      nodeObject("n", spec: ["unschedulable": true]),
      podObject(
        "p",
        spec: [
          "tolerations": [["key": "node.kubernetes.io/unschedulable", "operator": "Exists"]]
        ])
    ),
    (
      nodeObject("n", spec: ["taints": [["key": "k", "value": "v", "effect": "NoSchedule"]]]),
      podObject("p", spec: ["tolerations": [["key": "k", "value": "v", "effect": "NoSchedule"]]])
    ),
    (
      nodeObject("n", spec: ["taints": [["key": "k", "value": "v", "effect": "NoSchedule"]]]),
      podObject("p", spec: ["tolerations": [["operator": "Exists"]]])
    ),
    (
      nodeObject("n", spec: ["taints": [["key": "k", "effect": "PreferNoSchedule"]]]),
      podObject("p")
    ),
    (
      nodeObject("n", labels: ["cores": "8"]),
      podObject("p", spec: required([["key": "cores", "operator": "Gt", "values": ["4"]]]))
    ),
    (nodeObject("n", cpu: "1500m"), podObject("p", requests: ["cpu": "1.5"])),
  ]

  @Test(arguments: tolerated.indices)
  func `a pod is bound to a node that passes the filters`(_ index: Int) {
    #expect(outcome([Self.tolerated[index].node], [Self.tolerated[index].pod]) == "n")
  }

  @Test func `a pod fits only if each of five resources is sufficient, to the last unit`() {
    let all: JSONValue = [
      "cpu": "2", "memory": "2Gi", "ephemeral-storage": "9Gi", "hugepages-2Mi": "4Mi",
      "a.io/b": "2",
    ]
    let node = nodeObject("n").setting(["status", "allocatable"], all.setting(["pods"], "9"))
    #expect(outcome([node], [podObject("p", requests: all)]) == "n")
    for name in all.object?.members.map(\.name) ?? [] {
      let other = podObject("q", node: "n", requests: ([:] as JSONValue).setting([name], "1"))
      #expect(
        outcome([node], [other, podObject("p", requests: all)])
          == "0/1 nodes are available: 1 Insufficient \(name).")
    }
  }

  @Test func `a volume's zone label keeps its pod in those zones`() {
    let zone = "topology.kubernetes.io/zone"
    let volume = StorageScene.volume("v").setting(["metadata", "labels", zone], "a__b")
    let claim = StorageScene.claim("data", ["volumeName": "v"]).setting(
      ["status", "phase"], "Bound"
    )
    .setting(["metadata", "annotations", VolumeClaim.completedAnnotation], "yes")
    let rejection = "0/1 nodes are available: 1 node(s) had no available volume zone."
    for (name, expected) in [("b", "n"), ("c", rejection)] {
      let node = nodeObject("n").setting(["metadata", "labels", zone], .string(name))
      #expect(outcome([node, volume, claim], [StorageScene.pod()]) == expected)
    }
  }

  @Test func `a host port is assigned to only one pod`() {
    func ports(_ port: JSONValue, _ address: JSONValue? = nil) -> JSONValue {
      var object = JSONObject()
      object["containerPort"] = 80
      object["hostPort"] = port
      object["hostIP"] = address
      return ["containers": [["name": "c", "ports": [.object(object)]]]]
    }
    let message =
      "0/1 nodes are available: 1 node(s) didn't have free ports for the requested pod ports."
    let other = podObject("q", node: "n", spec: ports(8080, "10.0.0.1"))
    #expect(outcome([nodeObject("n")], [other, podObject("p", spec: ports(8080))]) == message)
    #expect(outcome([nodeObject("n")], [other, podObject("p", spec: ports(8081))]) == "n")
    #expect(
      outcome([nodeObject("n")], [other, podObject("p", spec: ports(8080, "10.0.0.2"))]) == "n")
  }

  @Test func `terminal pods use no resources, but terminating pods still do`() {
    let terminated = podObject(
      "q", node: "n", requests: ["cpu": "1"], status: ["phase": "Succeeded"])
    let terminating = podObject(
      "q", node: "n", requests: ["cpu": "1"], meta: ["deletionTimestamp": "2023-11-14T22:13:20Z"])
    let pod = podObject("p", requests: ["cpu": "1"])
    #expect(outcome([nodeObject("n", cpu: "1")], [terminated, pod]) == "n")
    #expect(
      outcome([nodeObject("n", cpu: "1")], [terminating, pod])
        == "0/1 nodes are available: 1 Insufficient cpu.")
  }

  // MARK: - Requests

  private func requirements(_ spec: JSONValue) -> PodRequirements {
    PodRequirements(.init(value: spec))
  }

  /// Kubernetes' documentation of sidecars: the greater of the highest init request and the sum of
  /// the long-running containers, plus overhead.
  @Test func `init containers, sidecars and overhead are summed as Kubernetes does`() {
    func container(_ cpu: String, always: Bool = false) -> JSONValue {
      var object = JSONObject()
      object["resources"] = ["requests": ["cpu": .string(cpu)]]
      if always { object["restartPolicy"] = "Always" }
      return .object(object)
    }
    let containers: JSONValue = .array([container("200m"), container("300m")])
    #expect(requirements(["containers": containers]).requests.cpuMilli == 500)
    // Init containers run sequentially, so only the largest counts, and only if it exceeds the sum.
    #expect(
      requirements([
        "containers": containers, "initContainers": [container("400m"), container("100m")],
      ])
      .requests.cpuMilli == 500)
    #expect(
      requirements(["containers": containers, "initContainers": [container("900m")]])
        .requests.cpuMilli == 900)
    // A sidecar runs alongside the containers and the init containers after it.
    #expect(
      requirements([
        "containers": containers,
        "initContainers": [container("100m", always: true), container("600m")],
      ]).requests.cpuMilli == 700)
    #expect(
      requirements([
        "containers": containers,
        "initContainers": [container("600m"), container("150m", always: true)],
      ]).requests.cpuMilli == 650)
    #expect(
      requirements(["containers": containers, "overhead": ["cpu": "25m"]]).requests.cpuMilli == 525)
  }

  @Test func `malformed requests count as zero, and huge requests fit on no node`() {
    #expect(requirements(["containers": "x", "tolerations": 3, "nodeSelector": [1]]) == .none)
    let huge = requirements([
      "containers": [
        ["resources": ["requests": ["memory": "9223372036854775807", "cpu": "-1", "x": "y"]]],
        ["resources": ["requests": ["memory": "9223372036854775807"]]],
      ]
    ])
    #expect(huge.requests.memoryBytes == .max && huge.requests.cpuMilli == 0)
    #expect(huge.requests.others.isEmpty)
    let pod = podObject("p", requests: ["memory": "9223372036854775807"])
    #expect(outcome([nodeObject("n")], [pod]) == "0/1 nodes are available: 1 Insufficient memory.")
  }

  // MARK: - Scores

  @Test func `the less allocated node is preferred`() {
    let full = podObject("q", node: "n1", requests: ["cpu": "3", "memory": "6Gi"])
    #expect(outcome([nodeObject("n1"), nodeObject("n2")], [full, podObject("p")]) == "n2")
  }

  @Test func `the node with more balanced CPU and memory usage is preferred`() {
    // Both nodes are equally full overall. A pod that requests only CPU balances the second one.
    let one = podObject("q1", node: "n1", requests: ["cpu": "2", "memory": "0"])
    let two = podObject("q2", node: "n2", requests: ["cpu": "0", "memory": "4Gi"])
    let pod = podObject("p", requests: ["cpu": "1", "memory": "0"])
    #expect(outcome([nodeObject("n1"), nodeObject("n2")], [one, two, pod]) == "n2")
  }

  @Test func `pods of one owner spread over the nodes`() {
    var scenario = NodeScenario([scheduler])
    for index in 0..<5 { scenario.put(nodeObject("n\(index)")) }
    let owner: JSONValue = [
      "ownerReferences": [
        [
          "apiVersion": "apps/v1", "kind": "ReplicaSet", "name": "web", "uid": "rs",
          "controller": true,
        ]
      ]
    ]
    for index in 0..<10 { scenario.put(podObject("p\(index)", meta: owner)) }
    scenario.runUntilIdle()
    let counts = (0..<5).map { scenario.view.pods(onNode: "n\($0)").count }
    #expect(counts == [2, 2, 2, 2, 2])
  }

  @Test func `preferred affinity affects the score, and PreferNoSchedule taints weigh more`() {
    let ssd: JSONValue = ["disk": "ssd"]
    let preference: JSONValue = [
      "affinity": [
        "nodeAffinity": [
          "preferredDuringSchedulingIgnoredDuringExecution": [
            [
              "weight": 10,
              "preference": [
                "matchExpressions": [["key": "disk", "operator": "In", "values": ["ssd"]]]
              ],
            ]
          ]
        ]
      ]
    ]
    let avoid: JSONValue = ["taints": [["key": "k", "effect": "PreferNoSchedule"]]]
    let pod = podObject("p", spec: preference)
    #expect(outcome([nodeObject("n1"), nodeObject("n2", labels: ssd)], [pod]) == "n2")
    #expect(outcome([nodeObject("n1"), nodeObject("n2", labels: ssd, spec: avoid)], [pod]) == "n1")
  }

  // MARK: - Unschedulable pods

  private static let annotation = "keelson.dev/scheduling-verdicts"

  @Test func `an unschedulable pod is reported once, with the reason that each node was rejected`()
    throws
  {
    var scenario = NodeScenario([scheduler])
    scenario.put(nodeObject("n1", cpu: "1"))
    scenario.put(nodeObject("n2", spec: ["unschedulable": true]))
    try scenario.create(podObject("p", requests: ["cpu": "2"]))
    scenario.runUntilIdle()
    let pod = try #require(scenario.pod("p"))
    let condition = try #require(pod.condition("PodScheduled"))
    let message =
      "0/2 nodes are available: 1 Insufficient cpu, 1 node(s) were unschedulable."
    #expect(condition["status"] == "False" && condition["reason"] == "Unschedulable")
    #expect(condition["message"] == .string(message))
    #expect(scenario.events == ["FailedScheduling"])
    let kept = try JSONValue(parsing: Bytes(try #require(pod.meta.annotations[Self.annotation])))
    #expect(
      kept["nodes"] == [
        "n1": "NodeResourcesFit: Insufficient cpu",
        "n2": "NodeUnschedulable: node(s) were unschedulable",
      ])
    #expect(scenario.plan(scheduler, .everything).steps.isEmpty)
  }

  @Test func `changed reasons for an unschedulable pod are written at most every ten seconds`()
    throws
  {
    var scenario = NodeScenario([scheduler])
    scenario.put(nodeObject("n1", cpu: "1"))
    try scenario.create(podObject("p", requests: ["cpu": "2"]))
    scenario.runUntilIdle()
    let first = try #require(scenario.pod("p")?.modRevision)
    scenario.put(nodeObject("n2", cpu: "1"))
    scenario.runUntilIdle()
    #expect(scenario.pod("p")?.modRevision == first)
    #expect(scenario.requeueAfter == .seconds(10))
    scenario.advance(.seconds(10))
    scenario.resyncAll()
    scenario.runUntilIdle()
    #expect(
      scenario.pod("p")?.condition("PodScheduled")?["message"]
        == "0/2 nodes are available: 2 Insufficient cpu.")
    // Only a new reason causes an Event, not a new count.
    #expect(scenario.events == [])
    scenario.advance(.seconds(10))
    scenario.put(nodeObject("n2", cpu: "1", spec: ["unschedulable": true]))
    scenario.runUntilIdle()
    #expect(scenario.events == ["FailedScheduling"])
  }

  @Test func `the annotation of an unschedulable pod lists at most 50 rejected nodes`() throws {
    var scenario = NodeScenario([scheduler])
    for index in 0..<60 { scenario.put(nodeObject("n\(index)", cpu: "1")) }
    try scenario.create(podObject("p", requests: ["cpu": "2"]))
    scenario.runUntilIdle()
    let text = try #require(scenario.pod("p")?.meta.annotations[Self.annotation])
    let kept = try JSONValue(parsing: Bytes(text))
    #expect(kept["nodes"]?.object?.count == 50 && kept["more"] == 10)
  }

  @Test func `a pending pod is scheduled when capacity is freed or a node is added`() throws {
    var scenario = NodeScenario([scheduler])
    scenario.put(nodeObject("n1", cpu: "1"))
    scenario.put(podObject("q", node: "n1", requests: ["cpu": "1"]))
    try scenario.create(podObject("p", requests: ["cpu": "1"]))
    scenario.runUntilIdle()
    #expect(scenario.pod("p")?.pod?.node == "")
    scenario.remove(.object(ObjectKey(.pod, namespace: "default", name: "q")))
    scenario.runUntilIdle()
    #expect(scenario.pod("p")?.pod?.node == "n1")
  }

  // MARK: - Many pods

  @Test func `a thousand pods are scheduled on a hundred nodes in one plan`() {
    var scenario = NodeScenario()
    for index in 0..<100 { scenario.put(nodeObject("n\(index)")) }
    let owner: JSONValue = [
      "ownerReferences": [["kind": "ReplicaSet", "name": "web", "uid": "rs", "controller": true]]
    ]
    for index in 0..<1000 {
      scenario.put(
        podObject("p\(index)", requests: ["cpu": "100m", "memory": "64Mi"], meta: owner))
    }
    let plan = scenario.plan(scheduler, .everything)
    #expect(plan.steps.count == 1000)
    var counts: [String: Int] = [:]
    for step in plan.steps {
      if case .bind(_, let node) = step.intents[0] { counts[node, default: 0] += 1 }
    }
    #expect(counts.count == 100 && counts.values.allSatisfy { $0 == 10 })
  }

  @Test func `a hundred unschedulable pods are each reported once`() throws {
    var scenario = NodeScenario([scheduler])
    for index in 0..<100 { scenario.put(nodeObject("n\(index)", cpu: "1")) }
    for index in 0..<100 {
      try scenario.create(podObject("p\(index)", requests: ["cpu": "2"]))
    }
    scenario.runUntilIdle()
    #expect(scenario.committed.count == 200)
    #expect(scenario.plan(scheduler, .everything).steps.isEmpty)
  }
}
