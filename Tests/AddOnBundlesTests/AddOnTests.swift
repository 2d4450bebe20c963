import JSON
import KubeClientCore
import Testing

@testable import AddOnBundles

@Suite struct `Enabling an add-on` {
  private let addOn = AddOn.registry
  private let service = ObjectAddress("v1", "Service", namespace: "a", name: "web")
  private let definition = ObjectAddress(
    "apiextensions.k8s.io/v1", "CustomResourceDefinition", name: "fishes.example.com")
  private var record = AddOnRecord(.registry, host: "")

  private func plan(live: [ObjectAddress: JSONValue] = [:]) throws -> EnablingPlan {
    let bundle = AddOnBundle(objects: [definition.object(), service.object()])
    return try EnablingPlan(addOn, bundle: bundle, record: record, live: live)
  }

  @Test mutating func `neither changes nor records a definition of the user's`() throws {
    let plan = try plan(live: [definition: definition.object()])
    record.begin(plan, on: "")
    #expect(plan.applied.map(\.address) == [service])
    #expect(record.objects == [service])
  }

  @Test func `takes no object of another add-on`() {
    #expect(throws: AddOnError.nameConflict([service])) {
      try plan(live: [service: service.object().labelled(for: "other")])
    }
  }

  @Test mutating func `remembers an old object until it is pruned`() throws {
    let old = ObjectAddress("v1", "ConfigMap", namespace: "a", name: "web")
    let moved = ObjectAddress(
      "apiextensions.k8s.io/v1beta1", definition.kind, name: definition.name)
    record.objects = [moved, old, service]
    let plan = try plan()
    #expect(plan.pruned == [old])
    record.begin(plan, on: "h1")
    #expect(record.objects == [old, definition, service])
    record.finish(plan, keeping: [], choices: ["size": "1Gi"])
    #expect(record.objects == [definition, service])
    #expect(try AddOnRecord(addOn.name, configMap: record.configMap) == record)
  }

  @Test mutating func `does not go back from a newer version`() {
    record.version = 99
    #expect(throws: AddOnError.newerVersionEnabled(99, available: addOn.version)) { try plan() }
  }

  @Test func `keeps earlier choices until they are reset`() throws {
    let earlier = ["size": "1Gi", "push-window": "1m", "gone": "1"]
    let choices = try addOn.choices(
      after: ["push-window=", "collect-every=never"], earlier: earlier)
    #expect(choices == ["size": "1Gi", "collect-every": "never"])
  }

  @Test(arguments: ["", "size", "=1", "size=0Gi", "size=5", "push-window=0s", "push-window=never"])
  func `refuses a bad setting`(assignment: String) {
    #expect(throws: AddOnError.self) { try addOn.choices(after: [assignment], earlier: [:]) }
  }

  @Test(arguments: [("ingress", "keelson up --ingress all"), ("dashboard", "keelson dashboard")])
  func `suggests the command for a built-in feature`(name: String, command: String) {
    let error = #expect(throws: AddOnError.self) { try AddOn.named(name) }
    #expect(error?.description.contains(command) == true)
  }

  @Test func `works with the defaults of every add-on`() {
    for addOn in AddOn.all {
      var context = AddOnContext()
      context.settings = addOn.values(with: [:])
      let addresses = addOn.bundle(context).addresses
      #expect(Set(addresses).count == addresses.count)
      #expect(addOn.settings.allSatisfy { $0.format.accepts($0.defaultValue) })
    }
  }
}
