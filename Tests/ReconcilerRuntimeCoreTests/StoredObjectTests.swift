import Base
import EtcdAPI
import JSON
import Objects
import ReconcilerRuntimeCore
import Testing

private func pair(_ key: String, _ value: String) -> KeyValue {
  KeyValue(
    key: Bytes(key), createRevision: 3, modRevision: 7, version: 2, value: Bytes(value))
}

@Suite struct `Objects cached as JSON text` {
  private let key = "/registry/configmaps/default/settings"
  private let text =
    #"{"kind":"ConfigMap","metadata":{"name":"settings","namespace":"default","uid":"u1","#
    + #""labels":{"app":"web"},"finalizers":["a/b"]},"data":{"key":"val\u0075e"}}"#

  private func read(
    _ kv: KeyValue, keepsText: Bool = false, asText kinds: Set<Kind> = []
  ) throws -> StoredObject {
    var subtrees = SubtreeInterner.forAPIObjects
    return try StoredObject(
      decoding: kv, keepsText: keepsText, asText: kinds, sharing: &subtrees)
  }

  @Test func `an object cached as text equals the same object cached as parsed JSON`() throws {
    let tree = try read(pair(key, text))
    let held = try read(pair(key, text), asText: [.configMap])
    #expect(tree.value == nil && held.value == Bytes(text))
    #expect(held == tree && held.hashValue == tree.hashValue)
    #expect(held.json == tree.json && held.json["data"]?["key"] == "value")
    #expect(JSONValue.object(held.json).text() == JSONValue.object(tree.json).text())
    #expect(haveSameFields(held.meta, tree.meta) && held.meta.labels == ["app": "web"])
    #expect((held.createRevision, held.modRevision) == (3, 7))
  }

  @Test func `objects cached as text differ if their texts differ`() throws {
    let one = try read(pair(key, text), asText: [.configMap])
    let other = try read(
      pair(key, text.replacing("web", with: "Web")), asText: [.configMap])
    #expect(one != other && !haveSameFields(one.meta, other.meta))
  }

  @Test func `only short API objects of the selected kinds are cached as text`() throws {
    let long = text.replacing("web", with: String(repeating: "w", count: 2048))
    #expect(try read(pair(key, long), asText: [.configMap]).value == nil)
    #expect(try read(pair(key, text), asText: [.secret]).value == nil)
    #expect(
      try read(pair("/nodes/n1/actual/node", text), asText: [.configMap, .node]).value == nil)
    #expect(try read(pair(key, long), keepsText: true).value == Bytes(long))
  }

  @Test func `invalid JSON is also rejected for kinds that are cached as text`() {
    for wrong in ["", "[]", "{", #"{"a":1,"a":2}"#] {
      #expect(throws: UndecodableObjectError.self) {
        try read(pair(key, wrong), asText: [.configMap])
      }
    }
  }
}
