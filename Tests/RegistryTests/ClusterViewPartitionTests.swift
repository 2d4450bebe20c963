import Base
import JSON
import Objects
import ReconcilerKit
import Testing

@Suite struct `ClusterView collections that are held by node or namespace` {
  @Test(arguments: [true, false])
  func `queries return the same objects as one sorted list`(isFullyIndexed: Bool) {
    // These names sort differently as strings and as parts of a key.
    let names = ["a", "a-b", "a0", "b"]
    var random = PRNG(seed: 1)
    var view = ClusterView(isFullyIndexed: isFullyIndexed)
    var model: [StoreKey: StoredObject] = [:]
    for revision in Int64(1)...500 {
      let (scope, name) = (names[random.randomBelow(4)], names[random.randomBelow(4)])
      let keys: [StoreKey] = [
        .desiredPod(node: scope, uid: name), .heartbeat(scope),
        .object(ObjectKey(.event, namespace: scope, name: name)),
        .object(ObjectKey(.configMap, namespace: scope, name: name)),
        .object(ObjectKey(.pod, namespace: scope, name: name)),
      ]
      let key = keys[random.randomBelow(keys.count)]
      if random.randomBelow(3) == 0 {
        model[key] = nil
        _ = view.remove(key)
      } else {
        let object = StoredObject(
          key: key, json: JSONObject(), createRevision: 1, modRevision: revision)
        model[key] = object
        _ = view.put(object)
      }
      let all = model.values.sorted { $0.keyBytes < $1.keyBytes }
      for collection in [Objects.KeyCollection.nodes, .objects(.event), .registry] {
        let expected = all.filter { $0.keyBytes.hasPrefix(collection.prefix) }
        #expect(Array(view.objects(in: collection)) == expected)
        #expect(view.count(in: collection) == expected.count)
      }
      let events = all.filter { $0.objectKey?.kind == .event && $0.objectKey?.namespace == scope }
      #expect(Array(view.objects(.event, in: scope)) == events)
    }
  }
}
