import Base
import JSON
import NetworkModel
import Objects
import ReconcilerKit
import Testing

@testable import Reconcilers

private let sharingKey = "metallb.io/allow-shared-ip"
private let request = "metallb.universe.tf/loadBalancerIPs"
private let shared = "192.0.2.20"

/// The first letter of a Service's name is its namespace.
private func key(_ name: String) -> ObjectKey {
  ObjectKey(.service, namespace: String(name.prefix(1)), name: name)
}

@Suite struct `Services that share a load balancer IP` {
  private var world: World

  init() throws { world = try Self.makeWorld(seed: 1) }

  private static func makeWorld(seed: UInt64) throws -> World {
    var settings = BalancerSettings()
    settings.pool = try AddressPool(parsing: "192.0.2.16/28")
    var world = World([LoadBalancerReconciler(settings)], seed: seed)
    for name in ["a", "b"] as [JSONValue] {
      world.create(["apiVersion": "v1", "kind": "Namespace", "metadata": ["name": name]])
    }
    return world
  }

  private mutating func create(
    _ name: String, port: Int64, _ annotations: [String: String], spec: JSONValue = [:]
  ) {
    var meta: JSONValue = ["name": .string(name), "namespace": .string(key(name).namespace)]
    for (name, value) in annotations.sorted(by: <) {
      meta = meta.setting(["annotations", name], .string(value))
    }
    let spec = spec.setting(["type"], "LoadBalancer").setting(["ports"], [["port": .number(port)]])
    world.create(["apiVersion": "v1", "kind": "Service", "metadata": meta, "spec": spec])
  }

  private mutating func expose(
    _ name: String, port: Int64, key: String = "k", spec: JSONValue = [:]
  ) {
    create(name, port: port, [sharingKey: key, request: shared], spec: spec)
    world.runUntilIdle()
  }

  /// The Services that have the shared address, after checking that its record lists the same.
  private mutating func members() -> [String] {
    world.runUntilIdle()
    let listed = IPAddress(shared).flatMap(world.store.balancerRecord)?.services.map(\.name) ?? []
    let served = world.store.objects(.service).compactMap(LoadBalancerService.init)
      .filter { $0.addresses.map(\.description) == [shared] }
    #expect(served.map(\.name.name).sorted() == listed.sorted())
    return listed
  }

  @Test mutating func `the key, the ports and the traffic policy must be compatible`() {
    expose("a1", port: 1)
    expose("a2", port: 2, key: "other")
    expose("a3", port: 1)
    expose("a4", port: 4, spec: ["externalTrafficPolicy": "Local", "selector": ["app": "x"]])
    expose("a5", port: 5)
    #expect(members() == ["a1", "a5"])
    world.delete(key("a1"))
    #expect(members() == ["a5", "a3"])
    world.edit(key("a5"), ["spec", "ports"], [["port": 1]])
    #expect(members() == ["a5"])
  }

  @Test mutating func `the Local policy needs the same selector`() {
    for (index, app) in (["x", "y", "x"] as [JSONValue]).enumerated() {
      let spec: JSONValue = ["externalTrafficPolicy": "Local", "selector": ["app": app]]
      expose("a\(index)", port: Int64(index + 1), spec: spec)
    }
    #expect(members() == ["a0", "a2"])
  }

  @Test mutating func `another namespace needs consent, and never displaces the owner's`() {
    let consent = ["metadata", "annotations", SharedAddress.namespacesAnnotation]
    expose("a1", port: 1)
    expose("b1", port: 2)
    world.edit(key("b1"), consent, "a,b")
    #expect(members() == ["a1"])
    world.edit(key("a1"), consent, "c, b")
    #expect(members() == ["a1", "b1"])
    expose("a2", port: 3)
    world.edit(key("b1"), ["spec", "ports"], [["port": 3]])
    #expect(members() == ["a1", "a2"])
    world.edit(key("b1"), ["spec", "ports"], [["port": 2]])
    #expect(members() == ["a1", "a2", "b1"])
    world.delete(key("a1"))
    #expect(members() == ["a2"])
  }

  @Test mutating func `an annotation that an older release ignored moves no address`() throws {
    let path = ["metadata", "annotations", request]
    expose("a1", port: 1)
    create("a2", port: 1, [:])
    world.runUntilIdle()
    world.edit(key("a2"), path, .string(shared))
    for stored in world.store.objects(in: .network) {
      var older = stored.json
      older["ignoredRequest"] = nil
      world.apply(WriteStep([.put(stored.key, older, from: stored)]))
    }
    world.restart(0)
    world.delete(key("a1"))
    #expect(members() == [])
    let condition = LoadBalancerService(world.store[key("a2")])?.conditions.first
    #expect(condition?.message.contains("loadBalancerIPs has no effect") == true)
    world.edit(key("a2"), path, nil)
    world.runUntilIdle()
    world.edit(key("a2"), path, .string(shared))
    #expect(members() == ["a2"])
  }

  @Test(arguments: 0..<30 as Range<UInt64>)
  mutating func `random changes end without conflicts or leaked addresses`(seed: UInt64) throws {
    world = try Self.makeWorld(seed: seed)
    world.restartsAfterEachWrite = seed % 3 == 0
    var random = PRNG(seed: seed)
    for _ in 0..<30 {
      let name = ["a1", "a2", "a3", "a4", "b1", "b2"][random.randomBelow(6)]
      let (port, text) = (
        Int64(1 + random.randomBelow(4)), ["k", "k", "l", ""][random.randomBelow(4)]
      )
      switch world.store[key(name)] == nil ? 0 : 1 + random.randomBelow(3) {
      case 0: create(name, port: port, [sharingKey: text, request: port % 2 == 0 ? shared : ""])
      case 1: world.delete(key(name))
      case 2: world.edit(key(name), ["spec", "ports"], [["port": .number(port)]])
      default: world.edit(key(name), ["metadata", "annotations", sharingKey], .string(text))
      }
      world.run(steps: random.randomBelow(30))
    }
    world.runUntilIdle()
    let services = world.store.objects(.service).compactMap(LoadBalancerService.init)
    #expect(services.allSatisfy { !$0.addresses.isEmpty || !$0.metalLB.addresses.isEmpty })
    let groups = Dictionary(grouping: services.filter { !$0.addresses.isEmpty }, by: \.addresses[0])
    #expect(world.store.objects(in: .network).count == groups.count)
    for (address, group) in groups {
      #expect(
        world.store.balancerRecord(at: address)?.services.sorted() == group.map(\.name).sorted())
      #expect(Set(group.flatMap(\.portKeys)).count == group.count)
      #expect(Set(group.map { "\($0.name.namespace) \($0.metalLB.sharingKey)" }).count == 1)
      #expect(group.count == 1 || !group[0].sharingKey.isEmpty)
    }
  }
}
