import Base
import JSON
import Objects
import ReconcilerKit
import Testing

@testable import Reconcilers

@Suite struct `Device allocation` {
  private var scenario = NodeScenario([Scheduler(), ResourceClaimReconciler()])

  init() throws {
    for name in ["n1", "n2"] { scenario.put(nodeObject(name)) }
    try create(.deviceClass, "any", [:])
  }

  private mutating func create(_ kind: Kind, _ name: String, _ spec: JSONValue) throws {
    var meta: JSONValue = ["name": .string(name)]
    if kind.isNamespaced { meta = meta.setting(["namespace"], "default") }
    let json: JSONValue = [
      "apiVersion": .string(kind.apiVersion), "kind": .string(kind.name), "metadata": meta,
      "spec": spec,
    ]
    try scenario.applyAsUser(.create(kind, json.object ?? JSONObject()))
  }

  private mutating func offer(_ devices: [JSONValue], on node: String = "n1", slices: Int64 = 1)
    throws
  {
    try create(
      .resourceSlice, node,
      [
        "driver": "a.test", "nodeName": .string(node), "devices": .array(devices),
        "pool": ["name": .string(node), "generation": 1, "resourceSliceCount": .number(slices)],
      ])
  }

  private func device(_ name: String, bus: Int64 = 0) -> JSONValue {
    ["name": .string(name), "attributes": ["bus": ["int": .number(bus)]]]
  }

  private func request(_ name: String = "r", _ fields: JSONValue = [:]) -> JSONValue {
    ["name": .string(name), "exactly": fields.setting(["deviceClassName"], "any")]
  }

  private mutating func submit(_ name: String, _ requests: [JSONValue], constraints: JSONValue = [])
    throws
  {
    try create(
      .resourceClaim, name, ["devices": ["requests": .array(requests), "constraints": constraints]])
    scenario.put(
      podObject(
        name, spec: ["resourceClaims": [["name": "c", "resourceClaimName": .string(name)]]]))
  }

  /// Returns the devices of a pod's claim, after checking that they are on the pod's node.
  private mutating func devices(of name: String) -> [String] {
    scenario.runUntilIdle()
    let claim = scenario.view[ObjectKey(.resourceClaim, namespace: "default", name: name)]
    let results =
      claim.map { ResourceV1.ResourceClaim($0) }?.status.allocation?.devices.results ?? []
    #expect(
      Set(results.map(\.pool)) == Set([scenario.pod(name)?.pod?.node ?? ""]).subtracting([""]))
    return results.map(\.device)
  }

  @Test(arguments: 1...20) mutating func `no device is allocated to two pods`(seed: Int) throws {
    var random = PRNG(seed: UInt64(seed))
    for node in ["n1", "n2"] { try offer((0..<4).map { device("\(node)-\($0)") }, on: node) }
    var counts: [String: Int] = [:]
    for round in 0..<6 {
      for name in ["a\(round)", "b\(round)"] {
        counts[name] = Int.random(in: 1...3, using: &random)
        try submit(name, [request("r", ["count": .number(Int64(counts[name] ?? 0))])])
      }
      let held = counts.keys.sorted().map { (name: $0, devices: devices(of: $0)) }
      let all = held.flatMap(\.devices)
      #expect(!all.isEmpty && Set(all).count == all.count)
      #expect(held.allSatisfy { $0.devices.isEmpty || $0.devices.count == counts[$0.name] })
      let ended = try #require(held.randomElement(using: &random)?.name)
      scenario.remove(try #require(scenario.pod(ended)).key)
      counts[ended] = nil
      #expect(devices(of: ended) == [])
    }
  }

  @Test mutating func `the allocator backtracks when a choice violates a constraint`() throws {
    try offer([device("a", bus: 1), device("b", bus: 2), device("c", bus: 2)])
    try submit("p", [request("x"), request("y")], constraints: [["matchAttribute": "a.test/bus"]])
    #expect(devices(of: "p") == ["b", "c"])
  }

  @Test mutating func `the allocator uses the first available alternative`() throws {
    try offer([device("a"), device("b")])
    let options: [JSONValue] = [
      ["name": "three", "deviceClassName": "any", "count": 3],
      ["name": "all", "deviceClassName": "any", "allocationMode": "All"],
    ]
    try submit("p", [["name": "r", "firstAvailable": .array(options)]])
    #expect(devices(of: "p") == ["a", "b"])
  }

  private func selecting(_ expression: String) -> JSONValue {
    ["selectors": [["cel": ["expression": .string(expression)]]]]
  }

  @Test(arguments: ["n1", "n2"])
  mutating func `the node with the earlier alternative is preferred`(best: String) throws {
    for node in ["n1", "n2"] { try offer([device(node, bus: node == best ? 1 : 2)], on: node) }
    let options = [1, 2].map { bus in
      selecting("device.attributes['a.test'].bus == \(bus)")
        .setting(["name"], .string("bus\(bus)")).setting(["deviceClassName"], "any")
    }
    try submit("p", [["name": "r", "firstAvailable": .array(options)]])
    #expect(devices(of: "p") == [best])
  }

  @Test mutating func `a selector that fails on one node keeps the pod pending`() throws {
    try offer([device("a")])
    try offer([["name": "b"]], on: "n2")
    try submit("p", [request("r", selecting("device.attributes['a.test'].bus == 0"))])
    #expect(devices(of: "p") == [])
    let condition = scenario.pod("p").flatMap { CoreV1.Pod($0).status.conditions["PodScheduled"] }
    #expect(condition?.message.contains("CEL runtime error") == true)
  }

  @Test mutating func `a selector may fail for a device that is not needed`() throws {
    try offer([device("a"), ["name": "b"]])
    try submit("p", [request("r", selecting("device.attributes['a.test'].bus == 0"))])
    #expect(devices(of: "p") == ["a"])
  }

  @Test mutating func `a tainted device needs a toleration`() throws {
    try offer([device("a").setting(["taints"], [["key": "hot", "effect": "NoSchedule"]])])
    try submit("p", [request()])
    #expect(devices(of: "p") == [])
    try submit("q", [request("r", ["tolerations": [["key": "hot", "operator": "Exists"]]])])
    #expect(devices(of: "q") == ["a"])
  }

  @Test mutating func `why suggests deleting a pod only if that frees enough devices`() throws {
    try offer([device("a")])
    try submit("holder", [request()])
    #expect(devices(of: "holder") == ["a"])
    func suggestion(for name: String) throws -> String? {
      let explainer = ObjectStatusExplainer(scenario.view, elected: [], now: NodeScenario.start)
      return explainer.explain(try #require(scenario.pod(name))).suggestion
    }
    try submit("one", [request()])
    try submit("two", [request("r", ["count": 2])])
    scenario.runUntilIdle()
    #expect(try suggestion(for: "one") == "it would fit if you delete the pod default/holder")
    #expect(try suggestion(for: "two") == "no single change was found that would make it fit")
    // A claim keeps its devices while another pod uses it.
    scenario.put(
      podObject("sharer", spec: ["resourceClaims": [["name": "c", "resourceClaimName": "holder"]]]))
    scenario.runUntilIdle()
    #expect(try suggestion(for: "one") == "no single change was found that would make it fit")
  }

  @Test mutating func `the allocator waits for all slices of a pool`() throws {
    try offer([device("a")], slices: 2)
    try submit("p", [request()])
    #expect(devices(of: "p") == [])
  }
}
