import Base
import JSON
import Objects
import Testing

@Suite struct `A cache of parsed trees` {
  private let expiry = Instant(nanoseconds: 0) + ObjectTreeCache.retention

  private func randomPod(_ random: inout PRNG) throws -> JSONObject {
    let text = """
      {"metadata":{"name":"web-\(random.next())","labels":{"app": "w\\u00e9b-server-of-the-team"}},\
      "spec":{"nodeName":"n\(random.randomBelow(100))","weight":1.50e\(random.randomBelow(9)),\
      "containers":[{"name":"c\\n","resources":{"requests":{"cpu":"\(random.randomBelow(9))"}}}],\
      "volumes":[{"name":"v","persistentVolumeClaim":{"claimName":"c\(random.randomBelow(9))"}}]},\
      "status":{"phase":"Running"}}
      """
    return try #require(try JSONValue(parsing: Bytes(text)).object)
  }

  @Test func `a released object has the same content as one that keeps its tree`() throws {
    var random = PRNG(seed: 1)
    let cache = ObjectTreeCache(sharing: SubtreeInterner(below: ["containers"]), reparsedMax: 7)
    let key = StoreKey.object(ObjectKey(.pod, namespace: "team", name: "web"))
    let pods = try (0..<50).map { _ in try randomPod(&random) }
    let objects = pods.map {
      StoredObject(
        key: key, tree: ObjectTree($0, in: cache), createRevision: 1, modRevision: 1, lease: 0)
    }
    cache.advance(to: expiry)
    cache.releaseExpired(limit: .max)
    #expect(objects.allSatisfy { $0.pod?.phase == .running && !$0.meta.labels.isEmpty })
    #expect(cache.count == 0)
    for _ in 0..<300 {
      let index = random.randomBelow(pods.count)
      let expected = PodSummary(pods[index])
      #expect(objects[index].pod?.requirements == expected.requirements)
      #expect(objects[index].pod?.claims == expected.claims)
      #expect(objects[index].json.bytes == pods[index].bytes)
    }
    #expect(cache.count == 7)
  }

  @Test func `a tree is released only when it has expired, also after it was parsed again`() {
    let cache = ObjectTreeCache(sharing: SubtreeInterner(below: []))
    let trees = (0..<3).map { _ in ObjectTree(JSONObject(), in: cache) }
    cache.releaseExpired(limit: 3)
    #expect(cache.count == 3 && cache.nextExpiry == expiry)
    cache.advance(to: expiry)
    cache.releaseExpired(limit: 2)
    #expect(cache.count == 1)
    #expect(trees.allSatisfy { $0.json.isEmpty })
    cache.releaseExpired(limit: 3)
    #expect(cache.count == 2 && cache.nextExpiry == expiry + ObjectTreeCache.reparsedRetention)
    cache.advance(to: expiry + ObjectTreeCache.reparsedRetention)
    cache.releaseExpired(limit: 3)
    #expect(cache.nextExpiry == nil)
  }

  @Test func `a tree that was parsed again outlasts several syncs of the autoscaler`() {
    let cache = ObjectTreeCache(sharing: SubtreeInterner(below: []))
    let tree = ObjectTree(JSONObject(), in: cache)
    for sync in 0..<4 {
      cache.advance(to: expiry + .seconds(15 * sync))
      cache.releaseExpired(limit: .max)
      #expect(cache.count == (sync == 0 ? 0 : 1))
      #expect(tree.json.isEmpty)
    }
  }
}
