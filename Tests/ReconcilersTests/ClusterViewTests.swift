import JSON
import Objects
import ReconcilerKit
import Testing

@Suite struct `Objects without a controller` {
  func pod(_ name: String, _ namespace: String = "a", owners: JSONValue = []) -> StoredObject {
    .of([
      "apiVersion": "v1", "kind": "Pod",
      "metadata": [
        "name": .string(name), "namespace": .string(namespace), "ownerReferences": owners,
      ],
    ])
  }

  @Test func `objects are found by namespace until they get a controller`() {
    let plain: JSONValue = [["uid": "u", "kind": "ReplicaSet", "controller": false]]
    let controlled: JSONValue = [["uid": "u", "kind": "ReplicaSet", "controller": true]]
    var view = ClusterView([
      pod("1"), pod("2", owners: plain), pod("3", owners: controlled), pod("4", "b"),
    ])
    func names() -> [String] {
      view.objectsWithoutController(.pod, in: "a", matching: .everything).map(\.meta.name)
    }
    #expect(names() == ["1", "2"])
    _ = view.put(pod("1", owners: controlled))
    #expect(names() == ["2"])
    _ = view.put(pod("3"))
    #expect(names() == ["2", "3"])
    _ = view.remove(pod("2").key)
    #expect(names() == ["3"])
    #expect(view.objectsWithoutController(.replicaSet, in: "a", matching: .everything).isEmpty)
  }
}
