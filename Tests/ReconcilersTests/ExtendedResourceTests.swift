import Base
import JSON
import Objects
import ReconcilerKit
import Testing

@testable import Reconcilers

private let card = "a.test/card"

private func container(_ name: String, cards: Int, isSidecar: Bool = false) -> JSONValue {
  let json: JSONValue = ["name": .string(name), "image": "a:1"]
  return json.setting(["resources", "requests", card], .string("\(cards)"))
    .setting(["restartPolicy"], isSidecar ? "Always" : nil)
}

@Suite struct `Extended resources from a DeviceClass` {
  private var scenario = NodeScenario([Scheduler(), ResourceClaimReconciler(), QuotaReconciler()])

  /// Creates the node n1 with two devices, and n2 with none.
  init() throws {
    for name in ["n1", "n2"] { scenario.put(nodeObject(name)) }
    try create(
      .resourceSlice, "n1",
      [
        "driver": "a.test", "nodeName": "n1", "devices": [["name": "a"], ["name": "b"]],
        "pool": ["name": "n1", "generation": 1, "resourceSliceCount": 1],
      ])
  }

  private mutating func create(_ kind: Kind, _ name: String, _ spec: JSONValue) throws {
    var meta: JSONValue = ["name": .string(name)]
    if kind.isNamespaced { meta = meta.setting(["namespace"], "default") }
    let json: JSONValue = ["metadata": meta, "spec": spec]
    try scenario.applyAsUser(.create(kind, json.object ?? JSONObject()))
  }

  private mutating func createClass() throws {
    try create(.deviceClass, "cards", ["extendedResourceName": .string(card)])
  }

  private mutating func submit(_ name: String, cards: Int = 1) {
    scenario.put(podObject(name, spec: ["containers": [container("c", cards: cards)]]))
    scenario.runUntilIdle()
  }

  private mutating func addDevicePluginToSecondNode() {
    scenario.put(nodeObject("n2").setting(["status", "allocatable", card], "2"))
  }

  private func node(of pod: String) -> String? { scenario.pod(pod)?.pod?.node }

  private var claimCount: Int { scenario.view.count(of: .resourceClaim) }

  @Test(arguments: ["a b/c", "a.test/", "a.test/b/c", "requests.a.test/b", "kubernetes.io/b", "b"])
  func `a class needs a valid extended resource name`(name: String) throws {
    var copy = self
    #expect(throws: (any Error).self) {
      try copy.create(.deviceClass, "cards", ["extendedResourceName": .string(name)])
    }
    try copy.createClass()
  }

  @Test mutating func `a pod waits for the class, and then for a free device`() throws {
    submit("p", cards: 2)
    #expect(node(of: "p") == "")
    try createClass()
    submit("q")
    #expect([node(of: "p"), node(of: "q")] == ["n1", ""] && claimCount == 1)
    scenario.remove(try #require(scenario.pod("p")).key)
    scenario.runUntilIdle()
    #expect(node(of: "q") == "n1" && scenario.rejections.isEmpty)
  }

  @Test mutating func `a node with a device plugin needs no claim`() throws {
    try createClass()
    addDevicePluginToSecondNode()
    for name in ["p", "q", "r"] { submit(name, cards: 2) }
    #expect(Set([node(of: "p"), node(of: "q")]) == ["n1", "n2"] && node(of: "r") == "")
    #expect(claimCount == 1)
  }

  @Test(arguments: 1...2)
  mutating func `a claim is removed if its node is lost before the binding`(rounds: Int) throws {
    try createClass()
    scenario.put(podObject("p", spec: ["containers": [container("c", cards: 1)]]))
    for _ in 0..<rounds {
      for step in scenario.plan(Scheduler(), .everything).steps { try scenario.apply(step) }
    }
    try #require(claimCount == 1 && node(of: "p") == "")
    scenario.put(nodeObject("n1", spec: ["unschedulable": true]))
    addDevicePluginToSecondNode()
    scenario.runUntilIdle()
    #expect(node(of: "p") == "n2" && claimCount == 0)
    #expect(scenario.pod("p")?.pod?.resourceClaims == [])
  }

  @Test mutating func `a device counts once in a quota, which can delay a pod`() throws {
    try createClass()
    let devices = "cards.deviceclass.resource.k8s.io/devices"
    let names = ["requests.\(card)", "requests.deviceclass.resource.kubernetes.io/cards", devices]
    let hard = names.reduce([:] as JSONValue) { $0.setting([$1], $1 == devices ? "1" : "9") }
    try create(.resourceQuota, "q", ["hard": hard])
    submit("p")
    let key = ObjectKey(.resourceQuota, namespace: "default", name: "q")
    #expect(names.map { scenario.view[key]?.json["status"]?["used"]?[$0] } == ["1", "1", "1"])
    submit("q")
    #expect(node(of: "q") == "" && scenario.rejections.isEmpty)
    scenario.remove(.object(key))
    scenario.runUntilIdle()
    #expect(node(of: "q") == "n1")
  }

  @Test func `a pod is delayed after three attempts to create its claim`() throws {
    let pod = StoredObject.of(podObject("p", spec: ["containers": [container("c", cards: 1)]]))
    var (backoff, random) = (ClaimCreationBackoff(), PRNG(seed: 1))
    let claim = try #require(ExtendedResourceClaim(for: pod, classes: [card: "cards"]))
    var delays: [Duration?] = []
    for _ in 0..<4 {
      _ = backoff.recordAttempts(in: [claim.createStep(&random)], now: scenario.now)
      delays.append(backoff.remainingDelay(of: pod, now: scenario.now))
    }
    #expect(delays == [nil, nil, .seconds(1), .seconds(2)])
  }

  @Test(arguments: 0..<200 as Range<UInt64>)
  func `containers that run together get enough devices and share none`(seed: UInt64) throws {
    var random = PRNG(seed: seed)
    let counts = (0..<6).map { _ in random.randomBelow(4) }
    let isSidecar = (0..<4).map { _ in random.randomBelow(3) == 0 }
    let all = counts.indices.map {
      container("c\($0)", cards: counts[$0], isSidecar: $0 < 4 && isSidecar[$0])
    }
    let pod = StoredObject.of(
      podObject(
        "p",
        spec: ["initContainers": .array(Array(all[..<4])), "containers": .array(Array(all[4...]))]))
    let claim = try #require(ExtendedResourceClaim(for: pod, classes: [card: "cards"]))
    let sizes = Dictionary(
      uniqueKeysWithValues: claim.requests.map { ($0.name, $0.exactly?.count ?? 0) })
    #expect(sizes.values.reduce(0, +) == pod.pod?.requirements.requests.amount(of: card))
    var held: Set<String> = []
    for index in counts.indices {
      let own = claim.mappings.filter { $0.containerName == "c\(index)" }.map(\.requestName)
      let total = own.compactMap { sizes[$0] }.reduce(0, +)
      #expect(held.isDisjoint(with: own) && total >= Int64(counts[index]))
      guard index >= 4 || isSidecar[index] else { continue }
      #expect(total == Int64(counts[index]))
      held.formUnion(own)
    }
  }
}
