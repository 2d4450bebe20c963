import Base
import JSON
import Objects
import Testing

@testable import ReconcilerKit

@Suite struct `The indexes of the cache` {
  private static func makeObject(_ number: UInt64, revision: Int64) -> StoredObject {
    StoredObject(
      key: .drain(uid: "u\(number)"), json: JSONObject(), createRevision: 1, modRevision: revision)
  }

  @Test(arguments: [0, 7, ~0])
  func `the table of objects matches a dictionary when hashes collide`(hashMask: Int) {
    var random = PRNG(seed: 1)
    var table = ObjectsByKey(hashMask: hashMask)
    var model: [StoreKey: StoredObject] = [:]
    for revision in Int64(1)...2000 {
      let object = Self.makeObject(random.next() % 20, revision: revision)
      #expect(table[object.key] == model[object.key])
      let isRemoval = random.next() % 3 == 0
      let old = isRemoval ? table.remove(object.key) : table.put(object)
      #expect(old == model[object.key])
      model[object.key] = isRemoval ? nil : object
    }
  }

  @Test(arguments: [20, 1000] as [UInt64])
  func `short and long sorted lists match a sorted dictionary`(keyCount: UInt64) {
    var random = PRNG(seed: 2)
    var list = SortedObjects()
    var model: [StoreKey: StoredObject] = [:]
    for revision in Int64(1)...4000 {
      let object = Self.makeObject(random.next() % keyCount, revision: revision)
      // The previous object may also be an instance that is not in the list.
      let old = random.next() % 4 == 0 ? object : model[object.key]
      let isRemoval = random.next() % 4 == 0
      if isRemoval { list.remove(old ?? object) } else { list.put(object, replacing: old) }
      model[object.key] = isRemoval ? nil : object
      guard revision % 100 == 0 else { continue }
      let expected = model.values.sorted { $0.keyBytes < $1.keyBytes }
      #expect(list.items == expected)
    }
  }

  @Test func `groups that are updated in place match those of a new view`() {
    var random = PRNG(seed: 3)
    var view = ClusterView()
    var model: [StoreKey: StoredObject] = [:]
    let names = ["", "a", "b"]
    let groups: [IndexedObjectGroup] = names.flatMap {
      [IndexedObjectGroup.claims(referencing: $0), .unboundClaimsOfClass($0)]
    }
    for revision in Int64(1)...300 {
      let name = "c\(random.randomBelow(4))"
      let key = StoreKey.object(ObjectKey(.persistentVolumeClaim, namespace: "team", name: name))
      let spec: JSONValue = [
        "volumeName": .string(names[random.randomBelow(3)]),
        "storageClassName": .string(names[random.randomBelow(3)]),
      ]
      let object = StoredObject(
        key: key, json: members(["spec": spec]), createRevision: 1, modRevision: revision)
      let isRemoval = random.randomBelow(5) == 0
      _ = isRemoval ? view.remove(key) : view.put(object)
      model[key] = isRemoval ? nil : object
      let rebuilt = ClusterView(Array(model.values))
      for group in groups {
        #expect(
          view.members(of: group).map(\.modRevision)
            == rebuilt.members(of: group).map(\.modRevision))
      }
    }
  }
}
