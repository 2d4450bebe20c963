import Base
import JSON
import Objects
import ReconcilerKit
import Testing

@testable import Simulator

@Suite struct `The invariant that a revision changes one object of each kind` {
  private func object(
    _ kind: Kind, _ name: String, in namespace: String = "v", created: Int64 = 3,
    _ members: JSONObject.Member...
  ) -> StoredObject {
    var json = JSONObject()
    json["metadata"] = ["name": .string(name), "namespace": .string(namespace)]
    for member in members { json[member.name] = member.value }
    return StoredObject(
      key: .object(ObjectKey(kind, namespace: namespace, name: name)), json: json,
      createRevision: created, modRevision: 9)
  }

  private func quota(
    _ name: String, in namespace: String = "v", of resource: String = "pods", hard: String = "4",
    used: String, created: Int64 = 3
  ) -> StoredObject {
    object(
      .resourceQuota, name, in: namespace, created: created,
      .init(name: "spec", value: ["hard": [resource: .string(hard)]]),
      .init(name: "status", value: ["used": [resource: .string(used)]]))
  }

  private func step(_ old: StoredObject?, _ new: StoredObject?) -> ObservedRevision.Change {
    guard let key = (new ?? old)?.key else { preconditionFailure("a change of nothing") }
    return ObservedRevision.Change(key: key, old: old, new: new, bytes: 1)
  }

  private func charge(
    _ name: String, in namespace: String = "v", of resource: String = "pods"
  ) -> ObservedRevision.Change {
    step(
      quota(name, in: namespace, of: resource, used: "1"),
      quota(name, in: namespace, of: resource, used: "2"))
  }

  private func violation(_ changes: ObservedRevision.Change...) -> String? {
    var checker = SingleChangePerCollectionChecker()
    return checker.findViolation(
      ObservedRevision(
        revision: 9, at: Instant(nanoseconds: 0), changes: changes, view: ClusterView(),
        authors: []))
  }

  @Test func `a revision may change one object of each collection`() {
    #expect(violation(step(nil, object(.pod, "x")), step(nil, object(.configMap, "x"))) == nil)
    let two = violation(step(nil, object(.pod, "x")), step(object(.pod, "y"), nil))
    #expect(two == "two objects of pods change at once")
  }

  @Test func `several Events may expire with their lease in one revision`() {
    let (one, other) = (object(.event, "x"), object(.event, "y"))
    #expect(violation(step(one, nil), step(other, nil)) == nil)
    #expect(violation(step(nil, one), step(nil, other)) == "two objects of events change at once")
  }

  @Test func `several quotas may be charged for one object in one revision`() {
    #expect(violation(step(nil, object(.pod, "x")), charge("a"), charge("b")) == nil)
    let changed = step(object(.pod, "x"), object(.pod, "x"))
    #expect(violation(charge("a"), changed, charge("b"), charge("c")) == nil)
  }

  @Test func `several quotas may change in one revision only to count a written object`() {
    let created = step(nil, object(.pod, "x"))
    let wrong = "two quotas change at once, and /registry/resourcequotas/v/b is not just charged"
    // No object that the quotas count was written.
    let alone = "two quotas change at once, and /registry/resourcequotas/v/a is not just charged"
    #expect(violation(charge("a"), charge("b")) == alone)
    #expect(violation(step(object(.pod, "x"), nil), charge("a"), charge("b")) == alone)
    #expect(violation(step(nil, object(.secret, "x")), charge("a"), charge("b")) == alone)
    #expect(violation(created, charge("a"), charge("b", of: "secrets")) == wrong)
    // More than the usage changed.
    let (old, new) = (quota("b", used: "1"), quota("b", hard: "9", used: "2"))
    #expect(violation(created, charge("a"), step(old, new)) == wrong)
    #expect(violation(created, charge("a"), step(nil, old)) == wrong)
    #expect(violation(created, charge("a"), step(old, nil)) == wrong)
    #expect(violation(created, charge("a"), step(old, quota("b", used: "2", created: 9))) == wrong)
    // The quota is in another namespace.
    let elsewhere =
      "two quotas change at once, and /registry/resourcequotas/w/b is not just charged"
    #expect(violation(created, charge("a"), charge("b", in: "w")) == elsewhere)
  }
}
