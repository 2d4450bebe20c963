import Base
import EtcdAPI
import Informers
import JSON
import Objects
import Testing

@testable import ReconcilerRuntimeCore

private func key(_ number: Int) -> StoreKey {
  .actualNode("n" + String(repeating: "0", count: 4 - "\(number)".count) + "\(number)")
}

private func value(_ number: Int, mod: Int64) -> KeyValue {
  KeyValue(
    key: key(number).bytes, createRevision: 1, modRevision: mod,
    value: Bytes(#"{"metadata":{"name":"\#(key(number).bytes.text.split(byte: "/").last ?? "")"}}"#)
  )
}

private func object(_ number: Int, mod: Int64) throws -> StoredObject {
  try StoredObject(decoding: value(number, mod: mod))
}

@Suite struct `Comparing a list with the cache` {
  @Test func `comparing a list with the cache finds added, modified and deleted keys`() throws {
    let known = try [object(1, mod: 3), object(2, mod: 4), object(4, mod: 5), object(6, mod: 6)]
    let found = [value(0, mod: 9), value(2, mod: 4), value(4, mod: 8), value(5, mod: 7)]
    let changes = Informer.changes(found, against: known[...])
    #expect(
      changes == [
        Informer.Change(key: key(0).bytes, value: found[0]),
        Informer.Change(key: key(1).bytes, value: nil),
        Informer.Change(key: key(4).bytes, value: found[2]),
        Informer.Change(key: key(5).bytes, value: found[3]),
        Informer.Change(key: key(6).bytes, value: nil),
      ])
  }

  /// Compares with a naive implementation, on seeded random tables.
  @Test func `the changes equal those of a key-by-key comparison`() throws {
    for seed in 0..<200 {
      var random = PRNG(seed: UInt64(seed))
      var known: [Int: Int64] = [:]
      var found: [Int: Int64] = [:]
      for number in 0..<12 {
        if random.randomBelow(2) == 0 { known[number] = Int64(random.randomBelow(3)) + 1 }
        if random.randomBelow(2) == 0 { found[number] = Int64(random.randomBelow(3)) + 1 }
      }
      let objects = try known.keys.sorted().map { try object($0, mod: known[$0] ?? 0) }
      let values = found.keys.sorted().map { value($0, mod: found[$0] ?? 0) }
      let changes = Informer.changes(values, against: objects[...])
      let expected = (0..<12).filter { known[$0] != found[$0] }.map { key($0).bytes }
      #expect(changes.map(\.key) == expected, "seed \(seed)")
      for change in changes {
        #expect((change.value == nil) == !values.contains { $0.key == change.key })
      }
    }
  }
}

@Suite struct `Decoding the store's keys` {
  @Test func `API objects, node keys and keys whose values are ignored are decoded`() throws {
    let pod = try StoredObject(
      decoding: KeyValue(
        key: "/registry/pods/default/web", createRevision: 4, modRevision: 9,
        value: "{\"metadata\":{\"name\":\"web\",\"namespace\":\"default\",\"uid\":\"u1\"}}",
        lease: 3))
    #expect(pod.key == .object(ObjectKey(.pod, namespace: "default", name: "web")))
    #expect(pod.meta.uid == "u1")
    #expect(pod.createRevision == 4 && pod.modRevision == 9 && pod.lease == 3)
    // Only the keys of these entries matter, not their values.
    for bare in [
      "/nodes/n1/heartbeat", "/election/scheduler/00000000000000ff",
      "/nodes/n1/grants/registry/secrets/ns/db",
    ] as [Bytes] {
      #expect(try StoredObject(decoding: KeyValue(key: bare, value: "no JSON")).json.isEmpty)
    }
    let grant = KeyValue(key: "/nodes/n1/grants/registry/secrets/ns/db", value: #"{"pods":["u"]}"#)
    #expect(try StoredObject(decoding: grant).json["pods"] == ["u"])
    #expect(
      try StoredObject(decoding: KeyValue(key: "/nodes/n1/desired/pods/u1")).json.isEmpty)
  }

  @Test func `an undecodable value reports its reason`() {
    func reason(_ key: Bytes, _ value: Bytes) -> UndecodableObjectError? {
      do throws(UndecodableObjectError) {
        _ = try StoredObject(decoding: KeyValue(key: key, value: value))
        return nil
      } catch {
        return error
      }
    }
    #expect(reason("/registry/unicorns/default/u", "{}") == .unknownKey)
    #expect(reason("/registry/pods/default", "{}") == .unknownKey)
    #expect(reason(Bytes([0xFF, 0x2F]), "{}") == .unknownKey)
    #expect(reason("/registry/pods/default/web", "[1]") == .notAnObject)
    #expect(reason("/registry/persistentvolumeclaims/default/a", "{}") == .wrongIdentity)
    #expect(
      reason("/registry/persistentvolumeclaims/default/a", #"{"metadata":{"name":"a"}}"#)
        == .wrongIdentity)
    #expect(
      reason("/registry/pods/default/web", "{\"a\":\n}")
        == .notJSON(.unexpectedByte(UInt8(ascii: "}")), line: 2, column: 1))
    #expect(
      reason("/registry/pods/default/web", "") == .notJSON(.unexpectedEnd, line: 1, column: 1))
  }

  /// Truncated and corrupted bytes must give an object or an error, never a crash, and the same
  /// result with eager and lazy decoding.
  @Test func `mutated values never crash the decoder`() {
    let text = Bytes(
      """
      {"apiVersion":"v1","kind":"Pod","metadata":{"name":"web","namespace":"default","uid":"u",\
      "generation":3,"labels":{"a":"b"},"ownerReferences":[{"uid":"o","controller":true,\
      "kind":"Job"}],"finalizers":["batch.kubernetes.io/job-tracking"],\
      "deletionTimestamp":"2026-01-01T00:00:00Z"},"spec":{"nodeName":"n1","containers":[{"name":\
      "c","resources":{"requests":{"cpu":"100m","memory":"1Gi"}},"ports":[{"hostPort":80}]}]},\
      "status":{"phase":"Failed","conditions":[{"type":"Ready","status":"True"}]}}
      """)
    let subtrees = Guarded(SubtreeInterner.forAPIObjects)
    var random = PRNG(seed: 11)
    var decoded = 0
    for _ in 0..<3000 {
      var bytes = text.array
      for _ in 0..<(1 + random.randomBelow(3)) {
        let position = random.randomBelow(bytes.count)
        switch random.randomBelow(3) {
        case 0: bytes[position] = UInt8(random.randomBelow(UInt64(256)))
        case 1: bytes.remove(at: position)
        default: bytes.insert(bytes[random.randomBelow(bytes.count)], at: position)
        }
      }
      let key: Bytes =
        random.randomBelow(2) == 0 ? "/registry/pods/default/web" : "/nodes/n1/actual/node"
      let value = KeyValue(key: key, modRevision: 3, value: Bytes(bytes))
      let object = Result { () throws(UndecodableObjectError) in try StoredObject(decoding: value) }
      let listed = Result { () throws(UndecodableObjectError) in
        try StoredObject.decodingLazily(value, sharing: subtrees)
      }
      switch (object, listed) {
      case (.success(let object), .success(let listed)):
        #expect(
          listed.indexFields == object.indexFields && haveSameFields(listed.meta, object.meta))
        #expect(listed == object && haveSameFields(listed.pod, object.pod))
        #expect(haveSameFields(listed.node, object.node))
        decoded += 1
      case (.failure(let first), .failure(let second)): #expect(first == second)
      default: Issue.record("\(object) and \(listed) of \(value.value)")
      }
    }
    #expect(decoded > 0 && decoded < 3000)
  }
}
