import Base
import JSON
import Objects
import ReconcilerKit
import Registry
import Testing

@Suite struct `The final check of a write` {
  private func put(_ key: StoreKey, _ json: JSONObject) throws {
    var context = PlanContext(now: WallTime(milliseconds: 0), random: PRNG(seed: 1))
    _ = try ObjectRegistry(writer: "t").transaction(
      for: Step([.put(key, json, from: nil)]), in: ClusterView(), context: &context)
  }

  private func nested(_ depth: Int) -> JSONObject {
    (1..<depth).reduce(JSONObject()) { inner, _ in
      JSONObject([.init(name: "a", value: .object(inner))])
    }
  }

  @Test(arguments: ["", "a/b", "a/\u{301}", "a/grants"])
  func `refuses a raw key that does not parse back`(node: String) {
    #expect(throws: Rejection.self) { try put(.desiredPod(node: node, uid: "u"), nested(2)) }
  }

  @Test func `refuses a raw value that does not parse back`() throws {
    let key = StoreKey.desiredPod(node: "n", uid: "u")
    try put(key, nested(256))
    #expect(throws: Rejection.self) { try put(key, nested(257)) }
    let twice = JSONObject(distinct: [.init(name: "a", value: 1), .init(name: "a", value: 2)])
    #expect(throws: Rejection.self) { try put(key, twice) }
  }
}
