import Base
import EtcdAPI
import HTTP
import JSON
import Testing

@testable import APIServerCore

@Suite struct `Deletions of collections` {
  private let maps = "/api/v1/namespaces/v/configmaps"

  private func harness() -> APIHarness {
    let harness = APIHarness()
    for name in ["v", "w"] {
      harness.send("POST", "/api/v1/namespaces", body: ["metadata": ["name": .string(name)]])
        .expect(201)
    }
    for (name, label) in [("a", "x"), ("b", "y"), ("c", "x")] {
      harness.send(
        "POST", maps,
        body: ["metadata": ["name": .string(name), "labels": ["l": .string(label)]]]
      ).expect(201)
    }
    harness.send("POST", "/api/v1/namespaces/w/configmaps", body: ["metadata": ["name": "a"]])
      .expect(201)
    return harness
  }

  private func names(_ response: APIResponse) -> [String?]? {
    response.json["items"]?.array?.map { $0["metadata"]?["name"]?.string }
  }

  @Test func `all objects of a namespace are deleted, one per revision, and returned`() {
    let harness = harness()
    let revision = harness.store.revision
    let response = harness.send("DELETE", maps)
    #expect(response.code == 200 && response.json["kind"] == "ConfigMapList")
    #expect(names(response) == ["a", "b", "c"])
    #expect(harness.store.revision == revision + 3)
    #expect(harness.send("GET", "\(maps)/b").code == 404)
    #expect(harness.send("GET", "/api/v1/namespaces/w/configmaps/a").code == 200)
    #expect(names(harness.send("DELETE", maps)) == [])
  }

  @Test func `a selector limits the deletion and a dry run deletes nothing`() {
    let harness = harness()
    let revision = harness.store.revision
    let dryRun = harness.send("DELETE", "\(maps)?labelSelector=l%3Dx&dryRun=All")
    #expect(names(dryRun) == ["a", "c"] && harness.store.revision == revision)
    let chosen = harness.send("DELETE", "\(maps)?labelSelector=l%3Dx")
    #expect(names(chosen) == ["a", "c"])
    #expect(harness.send("GET", "\(maps)/b").code == 200)
    #expect(names(harness.send("DELETE", "\(maps)?fieldSelector=metadata.name%3Db")) == ["b"])
    let wrong = harness.send("DELETE", "\(maps)?fieldSelector=spec.zz%3Db")
    #expect(wrong.code == 400)
    #expect(wrong.json["message"] == "field label not supported: spec.zz")
  }

  @Test func `objects with finalizers are marked for deletion`() {
    let harness = harness()
    let held = harness.send(
      "POST", maps, body: ["metadata": ["name": "d", "finalizers": ["e.example/f"]]])
    held.expect(201)
    harness.send("DELETE", maps).expect(200)
    let marked = harness.send("GET", "\(maps)/d")
    #expect(marked.code == 200)
    #expect(marked.json["metadata"]?["deletionTimestamp"]?.string != nil)
  }

  @Test func `an object that is changed concurrently is also deleted`() {
    let harness = harness()
    let other = harness.startServer()
    var isFirst = true
    let path = "\(maps)/a"
    harness.server.beforeCall = { (call: StoreCall) in
      guard case .txn = call, isFirst else { return }
      isFirst = false
      var request = APIRequest(
        method: "PATCH", target: path,
        fields: ["content-type": "application/merge-patch+json"],
        body: Bytes(#"{"data":{"other":"1"}}"#))
      request.certificate = .administrator
      _ = other.begin(request)
    }
    #expect(names(harness.send("DELETE", maps)) == ["a", "b", "c"])
    #expect(harness.send("GET", path).code == 404)
  }

  @Test func `namespaces cannot be deleted as a collection`() {
    let response = harness().send("DELETE", "/api/v1/namespaces")
    #expect(response.code == 405 && response.json["reason"] == "MethodNotAllowed")
  }
}
