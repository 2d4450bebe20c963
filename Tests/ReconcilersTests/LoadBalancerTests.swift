import Base
import JSON
import NetworkModel
import Objects
import ReconcilerKit
import Testing

@testable import Reconcilers

private func key(_ name: String) -> ObjectKey {
  ObjectKey(.service, namespace: "default", name: name)
}

extension World {
  fileprivate init(pool: String = "", provider: String? = nil, seed: UInt64 = 1) throws {
    var settings = BalancerSettings()
    (settings.pool, settings.provider) = (try AddressPool(parsing: pool), provider)
    self.init([LoadBalancerReconciler(settings)], seed: seed)
    create(["apiVersion": "v1", "kind": "Namespace", "metadata": ["name": "default"]])
  }

  fileprivate mutating func expose(_ name: String, _ fields: JSONValue = [:]) {
    let spec = fields.setting(["type"], "LoadBalancer").setting(["ports"], [["port": 80]])
    let meta: JSONValue = ["name": .string(name), "namespace": "default"]
    create(["apiVersion": "v1", "kind": "Service", "metadata": meta, "spec": spec])
  }

  fileprivate mutating func addNode(_ name: String, at address: JSONValue) {
    create(["apiVersion": "v1", "kind": "Node", "metadata": ["name": .string(name)]])
    edit(
      ObjectKey(.node, name: name), ["status", "addresses"],
      [["type": "InternalIP", "address": address]])
  }

  fileprivate func addresses(_ name: String) -> [String] {
    LoadBalancerService(store[key(name)])?.addresses.map(\.description) ?? []
  }

  fileprivate func why(_ name: String) -> String {
    let explainer = ObjectStatusExplainer(store, elected: ["load-balancer"], now: now)
    return store[key(name)].map { explainer.explain($0).sentence } ?? ""
  }
}

@Suite struct `The load balancer address pool` {
  @Test(arguments: [
    "web", "-", "192.0.2.9-192.0.2.1", "192.0.2.1-2001:db8::1", "192.0.2.200/24", "::/0",
    "127.0.0.1",
  ])
  func `an invalid address pool is rejected`(text: String) {
    #expect(throws: AddressPool.ParseError.self) { try AddressPool(parsing: text) }
  }

  @Test(arguments: 0..<10 as Range<UInt64>)
  func `no address is duplicated or leaked, whenever the reconciler is killed`(seed: UInt64)
    throws
  {
    // The first is the network's own address, and the second a node's.
    var world = try World(pool: "192.0.2.0/30,192.0.2.9", seed: seed)
    world.addNode("n1", at: "192.0.2.1")
    world.runUntilIdle()
    world.restartsAfterEachWrite = seed < 5
    world.check = { view, _ in
      let given = view.objects(.service).flatMap { LoadBalancerService($0)?.addresses ?? [] }
      #expect(Set(given).count == given.count)
    }
    let names = ["a", "b", "c", "d", "e"]
    for name in names { world.expose(name) }
    world.runUntilIdle()
    let served = names.filter { !world.addresses($0).isEmpty }
    try #require(served.count == 3)
    let exhausted = "every IPv4 address in the load balancer pool is in use"
    #expect(names.count { world.why($0).contains(exhausted) } == 2)
    world.delete(key(served[0]))
    world.edit(key(served[1]), ["spec", "type"], "ClusterIP")
    world.runUntilIdle()
    #expect(names.flatMap(world.addresses).sorted() == ["192.0.2.2", "192.0.2.3", "192.0.2.9"])
    #expect(world.store[key(served[1])]?.json["status"] == ["loadBalancer": [:]])
  }

  @Test func `loadBalancerIP is honored, and an invalid one keeps the current address`() throws {
    var world = try World(pool: "192.0.2.16/28")
    world.expose("a", ["loadBalancerIP": "192.0.2.20"])
    world.runUntilIdle()
    world.expose("b", ["loadBalancerIP": "192.0.2.20"])
    world.edit(key("a"), ["spec", "loadBalancerIP"], "192.0.2.99")
    world.runUntilIdle()
    #expect(world.why("b").contains("192.0.2.20 is in use by the Service default/a"))
    world.edit(key("a"), ["spec", "loadBalancerIP"], "192.0.2.21")
    world.runUntilIdle()
    #expect(["a", "b"].flatMap(world.addresses) == ["192.0.2.21", "192.0.2.20"])
  }

  @Test func `nothing is written for another load balancer class, or with an empty pool`() throws {
    let cases: [(String, JSONValue, String)] = [
      ("", [:], "no load balancer address pool"),
      ("192.0.2.9", ["loadBalancerClass": "example.com/x"], "example.com/x"),
    ]
    for (pool, fields, cause) in cases {
      var world = try World(pool: pool)
      world.expose("a", fields)
      let before = world.revision
      world.runUntilIdle()
      #expect(world.revision == before && world.why("a").contains(cause))
    }
  }
}

@Suite struct `Cloud load balancers` {
  private final class Cloud {
    var balancers: [String: JSONValue] = [:]
    var verbs: [String] = []
    /// The calls of killed leaders, which take effect at the last moment that the contract allows.
    var late: [(due: Int64, call: ExternalProgramCall)] = []

    func perform(_ call: ExternalProgramCall) -> ExternalProgramCall.Outcome {
      verbs.append(call.arguments[0])
      balancers[call.arguments[1]] = verbs.last == "ensure" ? call.input : .none
      return .done(output: #"{"ingress": [{"ip": "198.51.100.7"}]}"#)
    }

    func pass(seconds: Int64, in world: inout World) {
      world.advanceTime(seconds: seconds)
      while let next = late.first, next.due <= world.now.milliseconds {
        _ = perform(late.removeFirst().call)
      }
    }
  }

  private let cloud = Cloud()

  @Test func `the provider is called once for each relevant change, and otherwise never`() throws {
    var world = try World(provider: "/cloud")
    world.handleExternalCall = { call, _ in cloud.perform(call) }
    let changes: [(verbs: [String], make: (inout World) -> Void)] = [
      (["ensure"], { $0.expose("a") }),
      ([], { $0.edit(key("a"), ["spec", "selector"], ["app": "a"]) }),
      ([], { $0.restart(0) }),
      (["ensure"], { $0.edit(key("a"), ["spec", "ports"], [["port": 81]]) }),
      (["ensure"], { $0.addNode("n1", at: "192.0.2.1") }),
      (["delete"], { $0.delete(key("a")) }),
    ]
    for change in changes {
      cloud.verbs = []
      change.make(&world)
      world.runUntilIdle()
      #expect(cloud.verbs == change.verbs)
    }
    #expect(world.store[key("a")] == nil)
  }

  @Test(arguments: [
    ExternalProgramCall.Outcome.failed(reason: "no quota"),
    .done(output: #"{"ingress": [{"ip": "no quota"}]}"#),
  ])
  func `a failed provider call is retried after a delay`(outcome: ExternalProgramCall.Outcome)
    throws
  {
    var world = try World(provider: "/cloud")
    world.handleExternalCall = { _, _ in outcome }
    world.expose("a")
    world.runUntilIdle()
    #expect(world.why("a").contains("no quota"))
    world.handleExternalCall = { call, _ in cloud.perform(call) }
    world.advanceTime(seconds: 2)
    world.runUntilIdle()
    #expect(world.addresses("a") == ["198.51.100.7"])
    world.handleExternalCall = { _, _ in .failed(reason: "it is locked") }
    world.delete(key("a"))
    world.runUntilIdle()
    #expect(world.why("a").contains("it is locked"))
  }

  @Test func `a crash at any point never leaves more than one load balancer`() throws {
    for seed: UInt64 in 0..<60 {
      var world = try World(provider: "/cloud", seed: seed)
      var (random, outcomeRandom) = (PRNG(seed: seed), PRNG(seed: ~seed))
      let cloud = Cloud()
      world.handleExternalCall = { call, now in
        switch outcomeRandom.randomBelow(5) {
        case 0: break
        case 1: _ = cloud.perform(call)
        case 2: cloud.late.append((now.milliseconds + call.timeout.milliseconds, call))
        default: return cloud.perform(call)
        }
        return nil
      }
      for _ in 0..<12 {
        Self.applyChange(&world, by: random.randomBelow(7))
        world.run(steps: random.randomBelow(40))
        cloud.pass(seconds: Int64(random.randomBelow(40)), in: &world)
      }
      world.handleExternalCall = { call, _ in cloud.perform(call) }
      for _ in 0..<3 {
        world.runUntilIdle()
        cloud.pass(seconds: 60, in: &world)
      }
      let balanced = LoadBalancerService(world.store[key("a")]).map {
        ["keelson-\($0.object.meta.uid)": $0.spec.json["ports"]]
      }
      #expect(cloud.balancers.mapValues { $0["ports"] } == balanced ?? [:], "seed \(seed)")
      #expect(world.store[key("a")]?.meta.isBeingDeleted != true, "seed \(seed)")
    }
  }

  private static func applyChange(_ world: inout World, by choice: Int) {
    guard let service = world.store[key("a")] else { return world.expose("a") }
    switch choice {
    case 0: world.delete(key("a"))
    case 1: world.edit(key("a"), ["metadata", "finalizers"], [])
    case 2:
      world.edit(
        key("a"), ["spec", "type"],
        LoadBalancerService(service) == nil ? "LoadBalancer" : "NodePort")
    case 3, 4: world.edit(key("a"), ["spec", "ports"], [["port": choice == 3 ? 80 : 81]])
    default: world.restart(0)
    }
  }
}
