import Base
import JSON
import KubeClientCore
import Testing

@Suite struct CollectionFollowerTests {
  private var follower = ListWatchStateMachine(path: "/api/v1/pods?labelSelector=a")

  private func pod(_ name: String, at version: String) -> JSONValue {
    ["metadata": ["name": .string(name), "resourceVersion": .string(version)]]
  }

  private func line(_ type: String, _ object: JSONValue) -> String {
    (["type": .string(type), "object": object] as JSONValue).text() + "\n"
  }

  /// Delivers one HTTP response to the follower, in chunks of `size` bytes.
  private mutating func respond(_ status: Int, _ body: String, size: Int = 7) -> [CollectionChange]
  {
    var changes: [CollectionChange] = []
    let bytes = Bytes(body)
    follower.beginResponse(status: status)
    do {
      for start in stride(from: 0, to: bytes.count, by: size) {
        try follower.receive(bytes[start..<min(start + size, bytes.count)], into: &changes)
      }
      try follower.endResponse(into: &changes)
    } catch {
      follower.handleFailure(error, into: &changes)
    }
    return changes
  }

  private mutating func list() {
    #expect(follower.target == "/api/v1/pods?labelSelector=a")
    let changes = respond(200, #"{"metadata": {"resourceVersion": "5"},"# + "\n" + #""items": []}"#)
    #expect(changes == [.listed([])])
  }

  @Test(arguments: [1, 7, 4096])
  mutating func `a watch resumes after its last complete event`(size: Int) {
    list()
    let (added, removed) = (pod("a", at: "6"), pod("a", at: "7"))
    let body = line("ADDED", added) + line("DELETED", removed) + line("BOOKMARK", pod("", at: "9"))
    let changes = respond(200, body + #"{"type": "ADD"#, size: size)
    #expect(changes == [.changed(added), .removed(removed)])
    #expect(follower.target.hasPrefix("/api/v1/pods?labelSelector=a&watch=true"))
    #expect(follower.target.hasSuffix("&resourceVersion=9"))
    let next = respond(200, line("ADDED", added), size: size)
    #expect(next == [.changed(added)])
  }

  @Test mutating func `a compacted resource version causes a relist and is not a failure`() {
    list()
    let changes = respond(200, line("ERROR", ["code": 410, "message": "too old"]))
    #expect(changes == [])
    list()
  }

  @Test mutating func `an error response is reported and the resource version is kept`() {
    list()
    let changes = respond(503, #"{"message": "stopping"}"# + "\n")
    #expect(changes == [.interrupted(APIFailure("stopping", status: 503))])
    #expect(follower.failures == 1)
    #expect(follower.target.hasSuffix("&resourceVersion=5"))
  }

  @Test func `a new list replaces all objects in the local copy`() {
    var copy = CollectionCache()
    copy.apply(.changed(pod("gone", at: "1")))
    copy.apply(.listed([pod("c", at: "2"), pod("b", at: "3")]))
    copy.apply(.changed(pod("a", at: "4")))
    copy.apply(.removed(pod("b", at: "5")))
    #expect(copy.objects == [pod("a", at: "4"), pod("c", at: "2")])
  }
}
