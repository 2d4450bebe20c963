import Base
import JSON
import KubeClientCore
import Testing

@testable import AddOnBundles

@Suite struct `Enabling an add-on` {
  private let addOn = AddOn.registry
  private let service = APIObjectReference("v1", "Service", namespace: "a", name: "web")
  private let definition = APIObjectReference(
    "apiextensions.k8s.io/v1", "CustomResourceDefinition", name: "fishes.example.com")
  private var record = AddOnRecord(.registry, host: "")

  private func plan(live: [APIObjectReference: JSONValue] = [:]) throws -> AddOnEnablePlan {
    let bundle = AddOnBundle(objects: [definition.makeObject(), service.makeObject()])
    return try AddOnEnablePlan(addOn, bundle: bundle, record: record, live: live)
  }

  @Test mutating func `a user's own CRD is neither changed nor owned by the add-on`() throws {
    let plan = try plan(live: [definition: definition.makeObject()])
    record.recordStart(plan, on: "")
    #expect(plan.applied.map(\.address) == [service])
    #expect(record.objects == [service])
  }

  @Test func `an object of another add-on is not taken over`() {
    #expect(throws: AddOnError.nameConflict([service])) {
      try plan(live: [service: service.makeObject().withAddOnLabel(for: "other")])
    }
  }

  @Test mutating func `an add-on tracks an obsolete object until the object is pruned`() throws {
    let old = APIObjectReference("v1", "ConfigMap", namespace: "a", name: "web")
    let moved = APIObjectReference(
      "apiextensions.k8s.io/v1beta1", definition.kind, name: definition.name)
    record.objects = [moved, old, service]
    let plan = try plan()
    #expect(plan.pruned == [old])
    record.recordStart(plan, on: "h1")
    #expect(record.objects == [old, definition, service])
    record.recordCompletion(plan, keeping: [], choices: ["size": "1Gi"])
    #expect(record.objects == [definition, service])
    #expect(try AddOnRecord(addOn.name, configMap: record.configMap) == record)
  }

  @Test mutating func `a newer enabled version is not downgraded`() {
    record.version = 99
    #expect(throws: AddOnError.newerVersionEnabled(99, available: addOn.version)) { try plan() }
  }

  @Test func `earlier settings are preserved until they are reset`() throws {
    let earlier = ["size": "1Gi", "push-window": "1m", "gone": "1"]
    let choices = try addOn.userSettings(
      after: ["push-window=", "collect-every=never"], earlier: earlier)
    #expect(choices == ["size": "1Gi", "collect-every": "never"])
  }

  @Test(arguments: ["", "size", "=1", "size=0Gi", "size=5", "push-window=0s", "push-window=never"])
  func `an invalid setting is rejected`(assignment: String) {
    #expect(throws: AddOnError.self) { try addOn.userSettings(after: [assignment], earlier: [:]) }
  }

  @Test(arguments: [("ingress", "keelson up --ingress all"), ("dashboard", "keelson dashboard")])
  func `the error for a built-in feature suggests its command`(name: String, command: String) {
    let error = #expect(throws: AddOnError.self) { try AddOn.named(name) }
    #expect(error?.description.contains(command) == true)
  }

  @Test func `only a monitor that was enabled without authentication stays open`() throws {
    let monitoring = AddOn.monitoring
    func authentication(_ choices: [String: String]) -> String? {
      monitoring.effectiveSettings(with: choices)["authentication"]
    }
    for (version, state, expected): (Int, AddOnRecord.State, String) in [
      (7, .enabled, "none"), (7, .disabled, "token"), (monitoring.version, .enabled, "token"),
    ] {
      var record = AddOnRecord(monitoring, host: "")
      (record.version, record.state) = (version, state)
      let stored = try AddOnRecord(monitoring.name, configMap: record.configMap)
      #expect(authentication(stored.choices) == expected)
    }
    let old = Bytes(#"{"format": "keelson.addon-host/1", "port": 1, "password": ""}"#)
    let upgraded = try AddOnInstallation(of: monitoring, decoding: old, file: "").encoded
    let new = AddOnInstallation(of: monitoring, port: 1, password: "").encoded
    for (text, expected) in [(old, "none"), (upgraded, "none"), (new, "token")] {
      let stored = try AddOnInstallation(of: monitoring, decoding: text, file: "")
      #expect(authentication(stored.choices) == expected)
    }
  }

  @Test func `every add-on works with its default settings`() {
    for addOn in AddOn.all {
      var context = AddOnContext()
      context.registryAddress = "10.96.0.11"
      context.settings = addOn.effectiveSettings(with: [:])
      let addresses = addOn.bundle(context).addresses
      #expect(Set(addresses).count == addresses.count)
      #expect(addOn.settings.allSatisfy { $0.format.accepts($0.defaultValue) })
    }
  }
}
