import Base
import HTTP
import JSON
import Objects
import Protobuf
import Testing

@testable import APIServerCore

private let maps = "/api/v1/namespaces/w/configmaps"
/// Accepts only protobuf, unlike kubectl's typed clients, which also accept JSON.
private let onlyProtobuf: HeaderFields = ["accept": "application/vnd.kubernetes.protobuf"]

@Suite struct `Protobuf responses` {
  @Test func `a protobuf response contains the same object as JSON`() throws {
    let harness = APIHarness(namespace: "w", maps: 1)
    let response = harness.send("GET", "\(maps)/m0", fields: onlyProtobuf)
    #expect(response.fields["content-type"] == "application/vnd.kubernetes.protobuf")
    let object = try ProtobufObject.decode(response.body)
    let json = harness.send("GET", "\(maps)/m0").json
    #expect(object["data"] == json["data"] && object["kind"] == "ConfigMap")
    #expect(object["metadata"]?["resourceVersion"] == json["metadata"]?["resourceVersion"])
  }

  @Test(arguments: [0, 3, 300])
  func `a protobuf list contains every item`(count: Int) throws {
    let harness = APIHarness(namespace: "w", maps: count)
    let response = harness.send("GET", maps, fields: onlyProtobuf)
    #expect(response.fields["content-type"] == "application/vnd.kubernetes.protobuf")
    let list = JSONValue.object(try ProtobufObject.decode(response.body))
    #expect(list["kind"] == "ConfigMapList")
    #expect(list.resourceVersion == "\(harness.store.revision)")
    #expect(list.names == harness.send("GET", maps).json.names && list.names.count == count)
  }

  @Test(arguments: 1...UInt64(3))
  func `a cached protobuf list matches the JSON list while objects change`(seed: UInt64) throws {
    let harness = APIHarness(namespace: "w", maps: 200)
    var random = PRNG(seed: seed)
    for round in 0..<20 {
      let patch: JSONValue = ["data": ["k": .string(String(repeating: "v", count: round * 4000))]]
      let patched = harness.send(
        "PATCH", "\(maps)/m\(random.randomBelow(200))",
        fields: ["content-type": "application/merge-patch+json"], body: patch)
      #expect(patched.code == 200)
      let form =
        random.randomBelow(3) == 0 ? ";as=PartialObjectMetadataList;g=meta.k8s.io;v=v1" : ""
      func list(_ type: String) -> APIResponse {
        harness.send("GET", maps, fields: ["accept": Bytes("application/\(type)\(form)")])
      }
      let expected = try ProtobufObject.encode(try #require(list("json").json.object))
      #expect(list("vnd.kubernetes.protobuf").body == expected)
    }
  }

  @Test func `the message cache stays within its limit and expires`() {
    var cache = ProtobufMessageCache()
    var format = ResponseFormat.plain
    format.encoding = .protobuf
    let data = String(repeating: "v", count: 1 << 20)
    let value = Bytes("{\"metadata\":{\"name\":\"m\"},\"data\":{\"k\":\"\(data)\"}}")
    func wasCached(_ number: Int, _ value: Bytes) -> Bool? {
      let key = ObjectKey(.configMap, namespace: "w", name: "m\(number)")
      return cache.message(of: ObjectAtRevision(key, value, revision: 1), as: .configMap, format)?
        .wasCached
    }
    for number in 0..<40 { #expect(wasCached(number, value) == false) }
    #expect(wasCached(0, value) == true && wasCached(39, value) == false)
    #expect(wasCached(0, "{\"metadata\":{}}") == false)
    #expect(cache.size <= ProtobufMessageCache.bytesMax)
    cache.removeExpired(Instant(nanoseconds: 0))
    cache.removeExpired(Instant(nanoseconds: 0) + ProtobufMessageCache.lifetime)
    #expect(cache.size == 0 && cache.expiry == nil)
  }

  @Test func `protobuf is used if the client prefers it to JSON`() {
    let harness = APIHarness(namespace: "w", maps: 1)
    let response = harness.send(
      "GET", maps, fields: ["accept": "application/vnd.kubernetes.protobuf,application/json"])
    #expect(response.fields["content-type"] == "application/vnd.kubernetes.protobuf")
    // A table has no protobuf form.
    let table = harness.send(
      "GET", maps,
      fields: [
        "accept": Bytes(
          "application/vnd.kubernetes.protobuf;as=Table;v=v1;g=meta.k8s.io,"
            + "application/json;as=Table;v=v1;g=meta.k8s.io")
      ])
    #expect(table.json["kind"] == "Table")
  }

  @Test func `a response falls back to JSON if an object has no protobuf form`() {
    let harness = APIHarness(namespace: "w", maps: 1)
    harness.store.put(
      "/registry/configmaps/w/odd",
      Bytes(
        "{\"apiVersion\":\"v1\",\"kind\":\"ConfigMap\",\"metadata\":{\"name\":\"odd\","
          + "\"namespace\":\"w\",\"creationTimestamp\":\"yesterday\"}}"))
    harness.runUntilIdle()
    let response = harness.send("GET", maps, fields: onlyProtobuf)
    #expect(response.fields["content-type"] == "application/json")
    #expect(response.json.names == ["m0", "odd"])
  }

  @Test func `protobuf watch frames have a length prefix`() throws {
    let harness = APIHarness(namespace: "w", maps: 1)
    let watch = harness.begin(
      "GET",
      "\(maps)?watch=true&allowWatchBookmarks=true&sendInitialEvents=true"
        + "&resourceVersionMatch=NotOlderThan", fields: onlyProtobuf)
    #expect(
      harness.server.heads[watch]?.fields["content-type"]
        == "application/vnd.kubernetes.protobuf;stream=watch")
    _ = harness.delete(map: 0)
    harness.runUntilIdle()
    var rest = harness.server.joined(watch)
    var reported: [String] = []
    while rest.count > 4 {
      let length = (0..<4).reduce(0) { $0 << 8 | Int(rest[$1]) }
      var reader = ProtobufReader(rest[4..<4 + length])
      rest = rest.dropFirst(4 + length)
      while let field = try reader.nextField() {
        let bytes = try reader.readBytes(field)
        guard field.number == 2 else {
          reported.append(bytes.text)
          continue
        }
        var raw = ProtobufReader(bytes)
        let first = try #require(try raw.nextField())
        let object = JSONValue.object(try ProtobufObject.decode(try raw.readBytes(first)))
        reported.append(object.resourceVersion ?? "")
      }
    }
    let revision = harness.store.revision
    #expect(
      reported == [
        "ADDED", "\(revision - 1)", "BOOKMARK", "\(revision - 1)", "DELETED", "\(revision)",
      ])
    #expect(rest.isEmpty)
  }
}
