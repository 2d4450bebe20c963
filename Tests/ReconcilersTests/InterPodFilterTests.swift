import JSON
import Objects
import Testing

@testable import Reconcilers

/// Kubernetes' documentation, "Assigning Pods to Nodes" and "Pod Topology Spread Constraints".
@Suite struct `Inter-pod affinity and topology spread` {
  private static let key = "topology.kubernetes.io/zone"

  /// Nodes a1, a2 in zone a, b1 in zone b, and one in no zone.
  private static let nodes: [JSONValue] = [
    nodeObject("a1", labels: ["topology.kubernetes.io/zone": "a"]),
    nodeObject("a2", labels: ["topology.kubernetes.io/zone": "a"]),
    nodeObject("b1", labels: ["topology.kubernetes.io/zone": "b"]), nodeObject("none"),
  ]

  private func scenario(_ pods: [JSONValue], nodes: [JSONValue] = nodes) -> NodeScenario {
    var scenario = NodeScenario([Scheduler()])
    for json in nodes + pods { scenario.put(json) }
    scenario.runUntilIdle()
    return scenario
  }

  private func node(_ scenario: NodeScenario, _ pod: String = "p") -> String {
    scenario.pod(pod)?.pod?.node ?? ""
  }

  private func message(_ scenario: NodeScenario) -> String? {
    scenario.pod("p")?.condition("PodScheduled")?["message"]?.string
  }

  private func term(
    _ kind: String, app: JSONValue = "db", key: JSONValue = .string(key), more: JSONValue = [:]
  ) -> JSONValue {
    var term: JSONValue = ["labelSelector": ["matchLabels": ["app": app]], "topologyKey": key]
    for member in more.object?.members ?? [] { term = term.replacing(member.name, member.value) }
    let required = JSONObject([
      .init(name: "requiredDuringSchedulingIgnoredDuringExecution", value: [term])
    ])
    return ["affinity": .object(JSONObject([.init(name: kind, value: .object(required))]))]
  }

  private func labelled(_ app: JSONValue) -> JSONValue { ["labels": ["app": app]] }

  @Test func `a pod with pod affinity is scheduled in the domain of a matching pod`() {
    let database = podObject("db", node: "b1", meta: labelled("db"))
    #expect(node(scenario([database, podObject("p", spec: term("podAffinity"))])) == "b1")
  }

  @Test func `a pod with pod affinity stays pending until a matching pod exists`() {
    var scenario = scenario([podObject("p", spec: term("podAffinity"))])
    #expect(
      message(scenario) == "0/4 nodes are available: 4 node(s) didn't match pod affinity rules.")
    scenario.put(podObject("db", node: "b1", meta: labelled("db")))
    scenario.runUntilIdle()
    #expect(node(scenario) == "b1")
  }

  @Test func `the first of several pods with affinity to each other can be scheduled`() {
    let spec = term("podAffinity", app: "web")
    let pods = (1...3).map { podObject("p\($0)", meta: labelled("web"), spec: spec) }
    let scenario = scenario(pods)
    let zones = Set((1...3).map { node(scenario, "p\($0)").prefix(1) })
    #expect(zones == ["a"] || zones == ["b"])
  }

  @Test func `a pod with anti-affinity is scheduled in a domain without matching pods`() {
    let databases = [
      podObject("db1", node: "a1", meta: labelled("db")),
      podObject("db2", node: "none", meta: labelled("db")),
    ]
    let pod = podObject("p", spec: term("podAntiAffinity"))
    // A node without the label is in no domain, so it has no conflicts.
    #expect(["b1", "none"].contains(node(scenario(databases + [pod]))))
    let third = podObject("db3", node: "b1", meta: labelled("db"))
    let zoned = Array(Self.nodes.prefix(3))
    #expect(
      message(scenario(databases + [third, pod], nodes: zoned))
        == "0/3 nodes are available: 3 node(s) didn't match pod anti-affinity rules.")
  }

  @Test func `the anti-affinity of existing pods excludes their domains`() {
    let spec = term("podAntiAffinity", app: "web")
    let antiAffinePod = podObject("db", node: "a1", meta: labelled("db"), spec: spec)
    let other = podObject("db2", node: "b1", meta: labelled("db"), spec: spec)
    let pod = podObject("p", meta: labelled("web"))
    let zoned = Array(Self.nodes.prefix(3))
    #expect(node(scenario([antiAffinePod, pod], nodes: zoned)) == "b1")
    #expect(
      message(scenario([antiAffinePod, other, pod], nodes: zoned))
        == "0/3 nodes are available: 3 node(s) didn't satisfy existing pods anti-affinity rules.")
  }

  @Test func `replicas with anti-affinity to each other get one node each, in one plan`() {
    let nodes = (1...3).map { nodeObject("n\($0)", labels: ["host": .string("n\($0)")]) }
    let spec = term("podAntiAffinity", app: "web", key: "host")
    let pods = (1...4).map { podObject("p\($0)", meta: labelled("web"), spec: spec) }
    let scenario = scenario(pods, nodes: nodes)
    let placed = (1...4).map { node(scenario, "p\($0)") }
    #expect(placed.filter { !$0.isEmpty }.sorted() == ["n1", "n2", "n3"])
  }

  @Test func `an affinity term only matches pods in its namespaces`() {
    let database = podObject("db", node: "b1", meta: labelled("db").replacing("namespace", "other"))
    let here = podObject("p", spec: term("podAntiAffinity"))
    let there = podObject(
      "p", spec: term("podAffinity", more: ["namespaces": ["other"]]))
    let anywhere = podObject("p", spec: term("podAffinity", more: ["namespaceSelector": [:]]))
    #expect(!node(scenario([database, here])).isEmpty)
    #expect(node(scenario([database, there])) == "b1")
    #expect(node(scenario([database, anywhere])) == "b1")
  }

  // MARK: - Spreading

  private func spread(_ more: JSONValue = [:]) -> JSONValue {
    var constraint: JSONValue = [
      "maxSkew": 1, "topologyKey": .string(Self.key), "whenUnsatisfiable": "DoNotSchedule",
      "labelSelector": ["matchLabels": ["app": "web"]],
    ]
    for member in more.object?.members ?? [] {
      constraint = constraint.replacing(member.name, member.value)
    }
    return ["topologySpreadConstraints": [constraint]]
  }

  @Test func `no zone gets more than one pod more than another`() {
    let pods = (1...6).map { podObject("p\($0)", meta: labelled("web"), spec: spread()) }
    let scenario = scenario(pods)
    let zones = (1...6).map { node(scenario, "p\($0)").prefix(1) }
    #expect(zones.count { $0 == "a" } == 3 && zones.count { $0 == "b" } == 3)
  }

  @Test func `a zone without capacity limits the pods in the other zones`() {
    let zoned = [
      nodeObject("a1", labels: ["topology.kubernetes.io/zone": "a"]),
      nodeObject("b1", pods: "0", labels: ["topology.kubernetes.io/zone": "b"]), nodeObject("none"),
    ]
    let first = podObject("q", node: "a1", meta: labelled("web"))
    let pod = podObject("p", meta: labelled("web"), spec: spread())
    #expect(
      message(scenario([first, pod], nodes: zoned))
        == "0/3 nodes are available: 1 Too many pods, "
        + "1 node(s) didn't match pod topology spread constraints, "
        + "1 node(s) didn't match pod topology spread constraints (missing required label).")
    let loose = podObject("p", meta: labelled("web"), spec: spread(["maxSkew": 2]))
    #expect(node(scenario([first, loose], nodes: zoned)) == "a1")
    let anyway = spread(["whenUnsatisfiable": "ScheduleAnyway"])
    #expect(!node(scenario([first, podObject("p", meta: labelled("web"), spec: anyway)])).isEmpty)
  }

  @Test func `with fewer zones than minDomains, the global minimum is zero`() {
    let zoned = Array(Self.nodes.prefix(2))
    let first = podObject("q", node: "a1", meta: labelled("web"))
    let more = podObject("p", meta: labelled("web"), spec: spread(["minDomains": 2]))
    #expect(node(scenario([first, more], nodes: zoned)).isEmpty)
    let one = podObject("p", meta: labelled("web"), spec: spread(["minDomains": 1]))
    #expect(!node(scenario([first, one], nodes: zoned)).isEmpty)
  }

  @Test func `matchLabelKeys spreads the pods of each revision separately`() {
    let old: JSONValue = ["labels": ["app": "web", "hash": "1"]]
    let new: JSONValue = ["labels": ["app": "web", "hash": "2"]]
    let pods = [
      podObject("q1", node: "a1", meta: old), podObject("q2", node: "a1", meta: old),
      podObject("q3", node: "b1", meta: new),
    ]
    let spec = spread(["matchLabelKeys": ["hash"]])
    #expect(node(scenario(pods + [podObject("p", meta: new, spec: spec)])).hasPrefix("a"))
    #expect(node(scenario(pods + [podObject("p", meta: new, spec: spread())])) == "b1")
  }
}
