import Base
import JSON
import Objects
import ReconcilerKit
import Testing

@Suite struct `ClusterView queries` {
  /// A simple reference implementation of the view's queries.
  private struct Model {
    var objects: [Bytes: StoredObject] = [:]

    func sorted(_ isIncluded: (StoredObject) -> Bool) -> [StoredObject] {
      objects.sorted { $0.key < $1.key }.map(\.value).filter(isIncluded)
    }
  }

  private static let namespaces = ["a", "a-b", "a0", "b"]
  private static let owners = ["o1", "o2"]
  private static let nodes = ["", "n1", "n2"]

  private static func randomObject(_ random: inout PRNG, revision: Int64) -> StoredObject {
    let number = random.randomBelow(6)
    if random.randomBool(Probability(1, in: 4)) {
      let node = nodes[1 + random.randomBelow(2)]
      let key: StoreKey =
        random.randomBool(Probability(1, in: 2))
        ? .desiredPod(node: node, uid: "u\(number)") : .actualPod(node: node, uid: "u\(number)")
      return StoredObject(
        key: key, json: JSONObject(), createRevision: revision, modRevision: revision)
    }
    let kind: Kind = random.randomBool(Probability(1, in: 3)) ? .replicaSet : .pod
    let namespace = namespaces[random.randomBelow(namespaces.count)]
    let owned = owners.filter { _ in random.randomBool(Probability(1, in: 2)) }
    let json: JSONValue = [
      "metadata": [
        "name": .string("x\(number)"), "namespace": .string(namespace),
        "uid": .string("uid-\(random.randomBelow(4) == 0 ? "" : "\(random.randomBelow(1000))")"),
        "ownerReferences": .array(
          owned.map { uid in
            OwnerReference(
              apiVersion: "apps/v1", kind: "ReplicaSet", name: "o", uid: uid,
              isController: random.randomBool(Probability(1, in: 2))
            ).view.value
          }),
      ],
      "spec": ["nodeName": .string(nodes[random.randomBelow(nodes.count)])],
    ]
    return StoredObject(
      key: .object(ObjectKey(kind, namespace: namespace, name: "x\(number)")),
      json: json.members, createRevision: revision, modRevision: revision)
  }

  @Test(arguments: 0..<6)
  func `queries match a full scan after random changes`(seed: UInt64) {
    var random = PRNG(seed: seed)
    var view = ClusterView()
    var model = Model()
    for revision in 1...400 {
      let object = Self.randomObject(&random, revision: Int64(revision))
      let bytes = object.key.bytes
      if random.randomBool(Probability(1, in: 3)) {
        #expect(view.remove(object.key) === model.objects.removeValue(forKey: bytes))
      } else {
        #expect(view.put(object) === model.objects.updateValue(object, forKey: bytes))
      }
      if revision % 10 == 0 { compare(view, model) }
    }
  }

  private func compare(_ view: ClusterView, _ model: Model) {
    func same(_ found: ArraySlice<StoredObject>, _ isIncluded: (StoredObject) -> Bool) -> Bool {
      found.elementsEqual(model.sorted(isIncluded), by: ===)
    }
    for kind in [Kind.pod, .replicaSet] {
      #expect(same(view.objects(kind)) { $0.objectKey?.kind == kind })
      for namespace in Self.namespaces + ["c"] {
        let isInNamespace = { (object: StoredObject) in
          object.objectKey?.kind == kind && object.meta.namespace == namespace
        }
        #expect(same(view.objects(kind, in: namespace), isInNamespace))
        #expect(
          same(view.objectsWithoutController(kind, in: namespace, matching: .everything)[...]) {
            isInNamespace($0) && $0.meta.controller == nil
          })
      }
    }
    for owner in Self.owners {
      #expect(
        same(view.dependents(of: owner)) { $0.meta.owners.contains { $0.uid == owner } })
    }
    for node in Self.nodes {
      #expect(
        same(view.pods(onNode: node)) {
          $0.objectKey?.kind == .pod && $0.pod?.node == node
        })
      #expect(
        same(view.entries(ofNode: node)) { object in
          switch object.key {
          case .desiredPod(node, _), .actualPod(node, _): true
          default: false
          }
        })
    }
    for object in model.objects.values {
      #expect(view[object.key] === object)
      #expect(view.object(uid: object.meta.uid)?.meta.uid ?? object.meta.uid == object.meta.uid)
    }
  }

  @Test func `a UID resolves to its object until the object is replaced or deleted`() throws {
    var cluster = ClusterHistory()
    let pod = try cluster.create(.pod, podManifest)
    #expect(cluster.view.object(uid: pod.meta.uid) === cluster.current(pod))
    try cluster.commit(.bind(pod: pod, node: "n1"))
    #expect(cluster.view.object(uid: pod.meta.uid)?.pod?.node == "n1")
    try cluster.commit(
      .delete(#require(cluster.current(pod)), DeleteOptions(gracePeriodSeconds: 0)))
    #expect(cluster.view.object(uid: pod.meta.uid) == nil)
    let next = try cluster.create(.pod, podManifest)
    #expect(cluster.view.object(uid: next.meta.uid) === cluster.current(next))
    #expect(next.meta.uid != pod.meta.uid)
  }
}
