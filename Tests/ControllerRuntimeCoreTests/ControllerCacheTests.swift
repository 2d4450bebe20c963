import ControllerRuntimeCore
import JSON
import KubeClientCore
import Testing

@Suite struct ObjectCacheTests {
  private let pods = WatchedCollection("v1", "Pod", label: "ours")
  private var cache = ControllerCache()

  init() { cache.apply(.listed([]), to: pods) }

  private func pod(at version: JSONValue, labels: JSONValue = ["ours": "yes"]) -> JSONValue {
    pods.objectReference(of: "a", in: "shop").makeObject([
      "metadata": ["resourceVersion": version, "labels": labels]
    ])
  }

  @Test mutating func `a late watch event does not overwrite the cached result of a newer write`() {
    cache.recordWrite(result: pod(at: "10"))
    cache.apply(.changed(pod(at: "8")), to: pods)
    cache.apply(.removed(pod(at: "9")), to: pods)
    #expect(cache.object(of: pods, named: "a", in: "shop") == pod(at: "10"))
  }

  @Test mutating func `a late write response does not restore a deleted object`() {
    cache.apply(.changed(pod(at: "10")), to: pods)
    #expect(cache.objects(of: pods).count == 1)
    cache.apply(.removed(pod(at: "11")), to: pods)
    cache.recordWrite(result: pod(at: "10"))
    #expect(cache.objects(of: pods).isEmpty)
  }

  @Test mutating func `a written object that does not match the watch's selector is not cached`() {
    cache.recordWrite(result: pod(at: "10", labels: [:]))
    #expect(cache.objects(of: pods).isEmpty)
  }
}
