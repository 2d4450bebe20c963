import Base
import JSON
import Objects
import Testing

@testable import Reconcilers

/// The values are calculated by hand from Kubernetes' pages "Scheduler Configuration", "Resource
/// Bin Packing", "Assigning Pods to Nodes" and "Pod Topology Spread Constraints". They are in
/// hundredths of a Kubernetes point.
@Suite struct `The scheduler's scores` {
  /// Returns the scores of the pod `p`, in the order of the nodes' names.
  private func scores(
    _ plugin: ScorePlugin, _ objects: [JSONValue], by profile: SchedulerProfile = .init()
  ) throws -> [Int64]? {
    var scenario = NodeScenario()
    for json in objects { scenario.put(json) }
    let (snapshot, signature) = (
      SchedulerSnapshot(scenario.view), PodSchedulingSignature(try #require(scenario.pod("p")))
    )
    let indexes = Array(snapshot.nodes.indices)
    return NodeScores(
      signature: signature, topology: TopologyCounts(of: signature, in: snapshot), profile: profile,
      candidates: CandidateNodes(indexes: indexes, count: indexes.count), snapshot: snapshot
    ).scores(by: plugin)
  }

  private func zoned(_ zones: String...) -> [JSONValue] {
    zones.map { nodeObject($0, labels: ["topology.kubernetes.io/zone": .string($0)]) }
  }

  private func pods(_ count: Int, _ app: String, on node: String) -> [JSONValue] {
    (0..<count).map {
      podObject("\(app)-\(node)-\($0)", node: node, meta: ["labels": ["app": .string(app)]])
    }
  }

  @Test func `LeastAllocated and MostAllocated use the mean of CPU and memory`() throws {
    // With the pod, n1 is 50 % and 75 % full, and n2 25 % and 50 %.
    let objects = [
      nodeObject("n1"), nodeObject("n2"),
      podObject("q", node: "n1", requests: ["cpu": "1", "memory": "2Gi"]),
      podObject("p", requests: ["cpu": "1", "memory": "4Gi"]),
    ]
    #expect(try scores(.nodeResourcesFit, objects) == [3750, 6250])
    let most = SchedulerProfile.binPacking(by: ResourceScores(strategy: .mostAllocated))
    #expect(try scores(.nodeResourcesFit, objects, by: most) == [6250, 3750])
  }

  @Test func `RequestedToCapacityRatio matches the example in the Kubernetes documentation`() throws
  {
    func resources(_ foo: JSONValue, _ memory: JSONValue, _ cpu: JSONValue) -> JSONValue {
      ["intel.com/foo": foo, "memory": memory, "cpu": cpu, "pods": "9"]
    }
    let objects = [
      nodeObject("n1").setting(["status", "allocatable"], resources("4", "1Gi", "8")),
      nodeObject("n2").setting(["status", "allocatable"], resources("8", "1Gi", "8")),
      podObject("q1", node: "n1", requests: resources("1", "256Mi", "1")),
      podObject("q2", node: "n2", requests: resources("2", "512Mi", "6")),
      podObject("p", requests: resources("2", "256Mi", "2")),
    ]
    let resources = ResourceScores(
      strategy: .ratio([.init(utilization: 0, score: 0), .init(utilization: 10_000, score: 10_000)]
      ),
      resources: [("intel.com/foo", 5), ("memory", 1), ("cpu", 3)].map(
        ResourceScores.WeightedResource.init)
    )
    // (5 * 75 + 50 + 3 * 37.5) / 9 and (5 * 50 + 75 + 3 * 100) / 9, which the page rounds to tens.
    #expect(try scores(.nodeResourcesFit, objects, by: .binPacking(by: resources)) == [5972, 6944])
  }

  @Test func `BalancedAllocation subtracts half the difference of the two utilizations`() throws {
    let objects = [
      nodeObject("n1"), nodeObject("n2"), podObject("q", node: "n1", requests: ["cpu": "2"]),
      podObject("p", requests: ["cpu": "1", "memory": "2Gi"]),
    ]
    #expect(try scores(.balancedAllocation, objects) == [7500, 10_000])
  }

  @Test func `TaintToleration counts the untolerated PreferNoSchedule taints`() throws {
    let nodes = [["c"], ["a", "c"], ["a", "b"]].enumerated().map { number, keys in
      let taints = keys.map { ["key": .string($0), "effect": "PreferNoSchedule"] as JSONValue }
      return nodeObject("n\(number)", spec: ["taints": .array(taints)])
    }
    let pod = podObject("p", spec: ["tolerations": [["key": "c", "operator": "Exists"]]])
    #expect(try scores(.taintToleration, nodes + [pod]) == [10_000, 5000, 0])
  }

  @Test func `NodeAffinity sums the weights of the terms that match`() throws {
    let terms = [("one", 1), ("two", 50)].map { (key: String, weight: Int64) -> JSONValue in
      let expression: JSONValue = ["key": .string(key), "operator": "Exists"]
      return ["weight": .number(weight), "preference": ["matchExpressions": [expression]]]
    }
    let preferred: JSONValue = ["preferredDuringSchedulingIgnoredDuringExecution": .array(terms)]
    let objects = [
      nodeObject("n1", labels: ["one": ""]), nodeObject("n2", labels: ["two": ""]),
      nodeObject("n3", labels: ["one": "", "two": ""]), nodeObject("n4"),
      podObject("p", spec: ["affinity": ["nodeAffinity": preferred]]),
    ]
    // 1, 50, 51 and 0 of 51.
    #expect(try scores(.nodeAffinity, objects) == [196, 9803, 10_000, 0])
  }

  private func preference(for app: JSONValue, weight: JSONValue) -> JSONValue {
    let term: JSONValue = [
      "labelSelector": ["matchLabels": ["app": app]], "topologyKey": "topology.kubernetes.io/zone",
    ]
    return [
      "preferredDuringSchedulingIgnoredDuringExecution": [
        ["weight": weight, "podAffinityTerm": term]
      ]
    ]
  }

  @Test func `InterPodAffinity weighs each nearby pod, and other pods' preferences too`() throws {
    let affinity: JSONValue = [
      "podAffinity": preference(for: "db", weight: 100),
      "podAntiAffinity": preference(for: "log", weight: 50),
    ]
    let affinePod = podObject(
      "q", node: "d", spec: ["affinity": ["podAffinity": preference(for: "web", weight: 25)]])
    let pod = podObject("p", meta: ["labels": ["app": "web"]], spec: ["affinity": affinity])
    let others = pods(2, "db", on: "a") + pods(1, "log", on: "b") + [affinePod]
    // The sums are 200, -50, 0 and 25, on a scale from -50 to 200.
    #expect(
      try scores(.interPodAffinity, zoned("a", "b", "c", "d") + others + [pod])
        == [10_000, 0, 2000, 3000])
  }

  @Test func `ScheduleAnyway prefers the emptier zone, and ranks nodes without a zone last`() throws
  {
    let constraint: JSONValue = [
      "maxSkew": 1, "topologyKey": "topology.kubernetes.io/zone",
      "whenUnsatisfiable": "ScheduleAnyway", "labelSelector": ["matchLabels": ["app": "web"]],
    ]
    let pod = podObject("p", spec: ["topologySpreadConstraints": [constraint]])
    let others = pods(3, "web", on: "a") + pods(1, "web", on: "b") + [nodeObject("none")]
    // A pod weighs ln(3 + 2), which gives 5, 2 and 0 of 5.
    #expect(
      try scores(.podTopologySpread, zoned("a", "b", "c") + others + [pod]) == [0, 6000, 10_000, 0])
  }

  @Test func `pods without a spread constraint are spread with a default maxSkew of three`() throws
  {
    let objects =
      [nodeObject("n1"), nodeObject("n2"), podObject("p", meta: ["labels": ["app": "web"]])]
      + pods(2, "web", on: "n1")
    // 2 ln(2 + 2) + 2 gives 5, and the empty node has 2: (5 + 2 - 5) / 5 and (5 + 2 - 2) / 5.
    #expect(try scores(.podTopologySpread, objects) == [4000, 10_000])
  }

  @Test func `ImageLocality weights an image by the fraction of nodes that have it`() throws {
    let images: JSONValue = [
      ["names": ["docker.io/library/a:1"], "sizeBytes": .number(1000 << 20)]
    ]
    let objects = [
      nodeObject("n1").setting(["status", "images"], images), nodeObject("n2"), podObject("p"),
    ]
    // (500 - 23) / (1000 - 23).
    #expect(try scores(.imageLocality, objects) == [4882, 0])
  }

  // MARK: - Packing

  /// Returns the nodes that first-fit-decreasing needs: pods by decreasing size, each on the first
  /// node that fits.
  private func nodesOfFirstFitDecreasing(
    _ pods: [(cpu: Int, memory: Int)], size: (Int, Int) -> Int
  ) -> Int {
    var nodes: [(cpu: Int, memory: Int)] = []
    for pod in pods.sorted(by: { size($0.cpu, $0.memory) > size($1.cpu, $1.memory) }) {
      let position = nodes.firstIndex { $0.cpu + pod.cpu <= 80 && $0.memory + pod.memory <= 80 }
      if position == nil { nodes.append((0, 0)) }
      nodes[position ?? nodes.count - 1].cpu += pod.cpu
      nodes[position ?? nodes.count - 1].memory += pod.memory
    }
    return nodes.count
  }

  /// A node has 80 units of each resource, which are 100m and 256Mi.
  @Test(arguments: 1...UInt64(30))
  func `MostAllocated needs no more nodes than first-fit-decreasing`(seed: UInt64) {
    var (scenario, random) = (NodeScenario([Scheduler()], seed: seed), PRNG(seed: seed))
    let sizes = [1, 1, 2, 2, 4, 5, 10, 16]
    let pods = (0..<100).map { _ in
      (cpu: sizes[random.randomBelow(8)], memory: sizes[random.randomBelow(8)])
    }
    for number in 0..<10 { scenario.put(nodeObject("n\(number)", cpu: "8", memory: "20Gi")) }
    for (number, pod) in pods.enumerated() {
      let requests: JSONValue = [
        "cpu": .string("\(pod.cpu * 100)m"), "memory": .string("\(pod.memory * 256)Mi"),
      ]
      scenario.put(
        podObject("p\(number)", requests: requests, spec: ["schedulerName": "most-allocated"]))
    }
    scenario.runUntilIdle()
    let byNode = Dictionary(grouping: pods.indices) { scenario.pod("p\($0)")?.pod?.node ?? "" }
    #expect(byNode[""] == nil)
    #expect(byNode.count <= nodesOfFirstFitDecreasing(pods) { cpu, memory in 100 * cpu + memory })
    // In the scheduler's own order, first fit is sometimes one node better, and as often worse.
    #expect(byNode.count <= nodesOfFirstFitDecreasing(pods, size: +) + 1)
    for numbers in byNode.values {
      #expect(numbers.reduce(0) { $0 + pods[$1].cpu } <= 80)
      #expect(numbers.reduce(0) { $0 + pods[$1].memory } <= 80)
    }
  }
}
