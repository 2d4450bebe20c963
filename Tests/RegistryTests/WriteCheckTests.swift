import Base
import JSON
import Objects
import ReconcilerKit
import Registry
import Testing

@Suite struct `Validation of keys and values just before a write` {
  private func put(_ key: StoreKey, _ json: JSONObject) throws {
    var context = PlanContext(now: WallTime(milliseconds: 0), random: PRNG(seed: 1))
    _ = try ObjectRegistry(writer: "t").transaction(
      for: WriteStep([.put(key, json, from: nil)]), in: ClusterView(), context: &context)
  }

  private func nested(_ depth: Int) -> JSONObject {
    (1..<depth).reduce(JSONObject()) { inner, _ in
      JSONObject([.init(name: "a", value: .object(inner))])
    }
  }

  @Test(arguments: ["", "a/b", "a/\u{301}", "a/grants"])
  func `a store key that could not be parsed again is rejected`(node: String) {
    #expect(throws: WriteRejection.self) { try put(.desiredPod(node: node, uid: "u"), nested(2)) }
  }

  @Test func `a status counter beyond 32 bits is rejected, but a 64-bit field is not`() throws {
    var cluster = ClusterHistory()
    let pod = try cluster.create(.pod, podManifest)
    let wide = JSONValue.number(Int64(1) << 31)
    let restarted = pod.with("status.containerStatuses", [["name": "c", "restartCount": wide]])
    guard
      case .badRequest(let text)? = cluster.rejection(of: .updateStatus(from: pod, to: restarted))
    else {
      Issue.record("accepted")
      return
    }
    #expect(text.contains("restartCount"))
    try cluster.commit(.updateStatus(from: pod, to: pod.with("status.observedGeneration", wide)))
    #expect(cluster.current(pod)?.at("status.observedGeneration") == wide)
  }

  @Test func `a value that could not be parsed again is rejected`() throws {
    let key = StoreKey.desiredPod(node: "n", uid: "u")
    try put(key, nested(256))
    #expect(throws: WriteRejection.self) { try put(key, nested(257)) }
    let twice = JSONObject(distinct: [.init(name: "a", value: 1), .init(name: "a", value: 2)])
    #expect(throws: WriteRejection.self) { try put(key, twice) }
  }
}
