import Base
import JSON
import Objects
import ReconcilerKit
import Testing

@testable import APIServerCore

@Suite struct `The label index` {
  private func scope(_ selector: String, in namespace: String? = nil) throws -> ListWatchScope {
    ListWatchScope(
      .configMap, namespace: namespace, ObjectSelector(labels: try LabelSelector(parsing: selector))
    )
  }

  private func object(_ number: Int, _ value: String?, revision: Int64 = 1) -> StoredObject {
    let key = ObjectKey(.configMap, namespace: ["w", "w-2", "v"][number % 3], name: "m\(number)")
    let labels: JSONValue = value.map { ["app": .string($0)] } ?? [:]
    return StoredObject(
      key: .object(key), json: JSONObject([.init(name: "metadata", value: ["labels": labels])]),
      createRevision: 1, modRevision: revision)
  }

  @Test func `the index matches a scan while objects change during and after indexing`() throws {
    var random = PRNG(seed: 19)
    func value() -> String? { random.randomBelow(10) == 0 ? nil : "a\(random.randomBelow(20))" }
    var view = ClusterView((0..<2000).map { object($0, value()) })
    var index = ObjectLabelIndex()
    index.requestIndex(try scope("app=a1"), now: Instant(nanoseconds: 0))
    let scopes = try [scope("app=a1"), scope("app=a2", in: "w"), scope("app in (a3,a4,none)")]
    for round in 2..<Int64(14) {
      #expect(index.isDue == (index.candidates(of: scopes[0]) == nil))
      index.indexNextBatch(from: view)
      for _ in 0..<300 {
        let new = object(random.randomBelow(2200), value(), revision: round)
        let isGone = random.randomBelow(5) == 0
        let old = isGone ? view.remove(new.key) : view.put(new)
        index.apply([ObjectChange(revision: round, old: old, new: isGone ? nil : new)])
      }
      for scope in scopes where round > 6 {
        let scanned = scope.candidates(in: view).filter { scope.selector.matches($0) }
        #expect(index.candidates(of: scope).map(Array.init) == scanned && !scanned.isEmpty)
      }
    }
    #expect(index.candidates(of: try scope("app!=a1")) == nil)
  }

  @Test func `a list over many objects builds the index, and returns the same page with it`() throws
  {
    let scenario = RBACScenario()
    let maps = "/api/v1/namespaces/w/configmaps"
    for number in 1000..<1600 {
      let metadata: JSONValue = [
        "name": .string("m\(number)"), "labels": ["app": number % 140 == 0 ? "rare" : "usual"],
      ]
      scenario.create(maps, ["kind": "ConfigMap", "metadata": metadata])
    }
    let rare = try scope("app=rare")
    #expect(scenario.harness.server.core.cache.labels.candidates(of: rare) == nil)
    for _ in 0..<2 {
      let list = scenario.harness.send("GET", maps + "?labelSelector=app%3Drare&limit=3").json
      let names = list["items"]?.array?.map { $0["metadata"]?["name"] }
      #expect(names == ["m1120", "m1260", "m1400"] && list["metadata"]?["continue"] != nil)
      #expect(scenario.harness.server.core.cache.labels.candidates(of: rare)?.count == 4)
    }
  }
}
