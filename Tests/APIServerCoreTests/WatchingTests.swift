import Base
import HTTP
import JSON
import Testing

@testable import APIServerCore

private let maps = "/api/v1/namespaces/w/configmaps"

/// Summarizes each frame as in `ADDED m1 12`.
private func summaries(_ frames: [JSONValue]) -> [String] {
  frames.map { frame in
    let name = frame["object"]?["metadata"]?["name"]?.string ?? "-"
    return "\(frame["type"]?.string ?? "") \(name) \(frame["object"]?.resourceVersion ?? "-")"
  }
}

@Suite struct `Watches` {
  @Test func `a watch sends each change after a revision with its own resourceVersion`() {
    let harness = APIHarness(namespace: "w", maps: 2)
    let start = harness.store.revision
    let watch = harness.begin("GET", "\(maps)?watch=true&resourceVersion=\(start)")
    // The head is sent before any change.
    #expect(harness.server.heads[watch]?.code == 200)
    #expect(harness.server.heads[watch]?.fields["content-type"] == "application/json")
    #expect(harness.server.heads[watch]?.fields["cache-control"] == "no-cache, private")
    let created = harness.put(map: 2)
    let changed = harness.put(map: 0, data: "2")
    let gone = harness.delete(map: 1)
    harness.put(map: 5, in: "elsewhere")
    harness.runUntilIdle()
    let frames = harness.frames(of: watch)
    #expect(
      summaries(frames) == ["ADDED m2 \(created)", "MODIFIED m0 \(changed)", "DELETED m1 \(gone)"])
    #expect(frames[2]["object"]?["data"]?["a"] == "1")
    #expect(frames[0]["object"]?["kind"] == "ConfigMap")
  }

  @Test func `a watch without a revision starts with all existing objects`() {
    let harness = APIHarness(namespace: "w", maps: 2)
    for query in ["watch=true", "watch=true&resourceVersion=0"] {
      let watch = harness.begin("GET", "\(maps)?\(query)")
      #expect(harness.frames(of: watch).map { $0["type"]?.string } == ["ADDED", "ADDED"])
      let revision = harness.put(map: 1, data: query)
      harness.runUntilIdle()
      #expect(summaries(harness.frames(of: watch)).last == "MODIFIED m1 \(revision)")
    }
  }

  @Test func `a bookmark marks the end of the initial events`() {
    let harness = APIHarness(namespace: "w", maps: 2)
    let watch = harness.begin(
      "GET",
      "\(maps)?allowWatchBookmarks=true&resourceVersionMatch=NotOlderThan&sendInitialEvents=true"
        + "&timeoutSeconds=400&watch=true")
    let revision = harness.store.revision
    let frames = harness.frames(of: watch)
    #expect(frames.map { $0["type"]?.string } == ["ADDED", "ADDED", "BOOKMARK"])
    // See kubectl-wire.md section 10.1.
    #expect(
      frames.last?["object"] == [
        "kind": "ConfigMap", "apiVersion": "v1",
        "metadata": [
          "resourceVersion": .string("\(revision)"),
          "annotations": ["k8s.io/initial-events-end": "true"],
        ],
      ])
  }

  @Test func `a watch reports objects as added or deleted as its selector matches them`() {
    let harness = APIHarness(namespace: "w", maps: 1)
    let start = harness.store.revision
    let watch = harness.begin(
      "GET", "\(maps)?watch=1&labelSelector=color%3Dred&resourceVersion=\(start)")
    let left = harness.put(map: 0, color: "blue", data: "2")
    harness.put(map: 0, color: "blue", data: "3")
    let back = harness.put(map: 0, color: "red", data: "4")
    harness.put(map: 1, color: "blue")
    _ = harness.delete(map: 1)
    let gone = harness.delete(map: 0)
    harness.runUntilIdle()
    let frames = harness.frames(of: watch)
    #expect(summaries(frames) == ["DELETED m0 \(left)", "ADDED m0 \(back)", "DELETED m0 \(gone)"])
    // The event has the last version that matched.
    #expect(frames[0]["object"]?["data"]?["a"] == "1")
    #expect(frames[0]["object"]?["metadata"]?["labels"]?["color"] == "red")
  }

  @Test func `a watch for one name sends only that object's events`() {
    let harness = APIHarness(namespace: "w", maps: 2)
    let watch = harness.begin(
      "GET", "\(maps)?fieldSelector=metadata.name%3Dm1&resourceVersion=0&watch=true")
    harness.put(map: 0, data: "2")
    let revision = harness.put(map: 1, data: "2")
    harness.runUntilIdle()
    #expect(summaries(harness.frames(of: watch)).last == "MODIFIED m1 \(revision)")
    #expect(harness.frames(of: watch).count == 2)
  }

  @Test func `a table watch sends its columns only once`() {
    let harness = APIHarness(namespace: "w", maps: 1)
    let start = harness.store.revision
    let watch = harness.begin(
      "GET", "\(maps)?watch=true&resourceVersion=\(start)", fields: ["accept": .table])
    harness.put(map: 0, data: "2")
    harness.put(map: 1)
    harness.runUntilIdle()
    let tables = harness.frames(of: watch).compactMap { $0["object"] }
    #expect(tables.map { $0["columnDefinitions"]?.array?.count } == [3, nil])
    #expect(tables[1]["columnDefinitions"]?.isNull == true)
    #expect(tables.map { $0["rows"]?[0]?["cells"]?[0] } == ["m0", "m1"])
    #expect(tables[1].resourceVersion == "\(harness.store.revision)")
  }

  @Test func `a metadata watch sends only metadata`() {
    let harness = APIHarness(namespace: "w", maps: 1)
    let watch = harness.begin(
      "GET", "\(maps)?watch=true",
      fields: ["accept": "application/json;as=PartialObjectMetadata;g=meta.k8s.io;v=v1"])
    let object = harness.frames(of: watch).first?["object"]
    #expect(object?["kind"] == "PartialObjectMetadata" && object?["data"] == nil)
    #expect(object?["metadata"]?["labels"]?["color"] == "red")
  }

  @Test func `a watch from a revision that is too old gets a 410`() {
    let harness = APIHarness(namespace: "w", maps: 3)
    let watch = harness.begin("GET", "\(maps)?watch=true&resourceVersion=1")
    let late = harness.startServer()
    harness.store.compact(harness.store.revision)
    let later = harness.startServer()
    #expect(late.core.isReady && later.core.isReady)
    #expect(harness.server.ended.contains(watch) == false)
    let refused = later.begin(
      APIRequest.get("\(maps)?watch=true&resourceVersion=2"))
    // See kubectl-wire.md section 6.
    #expect(
      later.frames(of: refused) == [
        [
          "type": "ERROR",
          "object": [
            "kind": "Status", "apiVersion": "v1", "metadata": [:], "status": "Failure",
            "message": .string("too old resource version: 2 (\(harness.store.revision))"),
            "reason": "Expired", "code": 410,
          ],
        ]
      ])
    #expect(later.ended.contains(refused))
  }

  @Test func `a watch ends when its server must relist after a compaction`() {
    let harness = APIHarness(namespace: "w", maps: 2)
    let start = harness.store.revision
    let watch = harness.begin("GET", "\(maps)?watch=true&resourceVersion=\(start)")
    harness.server.holdsDeliveries = true
    harness.put(map: 0, data: "missed")
    harness.put(map: 5)
    harness.store.compact(harness.store.revision)
    harness.server.loseHeldDeliveries(oldest: harness.store.revision)
    #expect(harness.server.core.isReady)
    // The server sends no events for the unknown range. The client resumes from its revision, and
    // then lists.
    #expect(harness.server.ended.contains(watch) && harness.frames(of: watch).isEmpty)
    let again = harness.begin("GET", "\(maps)?watch=true&resourceVersion=\(start)")
    #expect(summaries(harness.frames(of: again)) == ["ERROR - -"])
    let list = harness.send("GET", maps)
    #expect(list.json["items"]?.array?.count == 3)
    #expect(list.json["items"]?[0]?["data"]?["a"] == "missed")
    let next = harness.begin(
      "GET", "\(maps)?watch=true&resourceVersion=\(list.json.resourceVersion ?? "")")
    harness.put(map: 1, data: "seen")
    harness.runUntilIdle()
    #expect(summaries(harness.frames(of: next)) == ["MODIFIED m1 \(harness.store.revision)"])
  }

  /// Stores compact continuously. A starting server loads at least half of the remaining history.
  @Test func `a watch resumes on a server that started after a compaction`() {
    let harness = APIHarness(namespace: "w", maps: 1)
    for number in 0..<400 { harness.put(map: 0, data: "\(number)") }
    let newest = harness.store.revision
    let compacted = newest - 100
    harness.store.compact(compacted)
    let late = harness.startServer()
    #expect(late.core.isReady)
    func resumed(from revision: Int64) -> [String] {
      let watch = late.begin(.get("\(maps)?watch=true&resourceVersion=\(revision)"))
      return summaries(late.frames(of: watch))
    }
    #expect(resumed(from: newest - 50) == (newest - 49...newest).map { "MODIFIED m0 \($0)" })
    #expect(resumed(from: compacted - 1) == ["ERROR - -"])
    // A later write reaches all watches.
    let watch = late.begin(.get("\(maps)?watch=true&resourceVersion=\(newest - 50)"))
    harness.put(map: 0, data: "last")
    harness.runUntilIdle()
    #expect(summaries(late.frames(of: watch)).last == "MODIFIED m0 \(newest + 1)")
  }

  @Test func `a watch ends at its timeout, after a bookmark`() {
    let harness = APIHarness(namespace: "w", maps: 1)
    let start = harness.store.revision
    let watch = harness.begin(
      "GET",
      "\(maps)?watch=true&allowWatchBookmarks=true&timeoutSeconds=90&resourceVersion=\(start)")
    let plain = harness.begin(
      "GET", "\(maps)?watch=true&timeoutSeconds=90&resourceVersion=\(start)")
    harness.put(map: 0, in: "x")
    harness.advance(.seconds(61))
    #expect(summaries(harness.frames(of: watch)) == ["BOOKMARK - \(start + 1)"])
    harness.put(map: 1, in: "x")
    harness.advance(.seconds(28))
    #expect(!harness.server.ended.contains(watch))
    harness.advance(.seconds(2))
    #expect(harness.server.ended.contains(watch) && harness.server.ended.contains(plain))
    #expect(summaries(harness.frames(of: watch)).last == "BOOKMARK - \(start + 2)")
    #expect(harness.frames(of: plain).isEmpty)
    #expect(harness.server.core.watchCount == 0)
  }

  @Test func `a watch without a timeout ends within an hour`() {
    let harness = APIHarness(namespace: "w", maps: 1)
    let watch = harness.begin("GET", "\(maps)?watch=true")
    harness.advance(.seconds(1799))
    #expect(!harness.server.ended.contains(watch))
    harness.advance(.seconds(1802))
    #expect(harness.server.ended.contains(watch))
  }

  @Test func `a watch ends when the API server stops`() {
    let harness = APIHarness(namespace: "w", maps: 1)
    let watch = harness.begin("GET", "\(maps)?watch=true")
    harness.server.inject(.stop)
    #expect(harness.server.ended.contains(watch) && harness.server.hasStopped)
  }

  @Test func `a congested watch later receives the events that it missed`() {
    let harness = APIHarness(namespace: "w", maps: 1)
    let start = harness.store.revision
    let target = "\(maps)?watch=true&resourceVersion=\(start)"
    let slow = harness.begin("GET", target)
    let quick = harness.begin("GET", target)
    harness.server.inject(.congested(slow))
    for number in 0..<50 { harness.put(map: number % 7, data: "\(number)") }
    harness.runUntilIdle()
    #expect(harness.frames(of: slow).isEmpty && harness.frames(of: quick).count == 50)
    harness.server.inject(.writable(slow))
    #expect(summaries(harness.frames(of: slow)) == summaries(harness.frames(of: quick)))
    harness.put(map: 0, data: "last")
    harness.runUntilIdle()
    #expect(summaries(harness.frames(of: slow)) == summaries(harness.frames(of: quick)))
  }

  @Test func `a watch that reads nothing for 30 seconds is aborted`() {
    let harness = APIHarness(namespace: "w", maps: 1)
    let start = harness.store.revision
    let target = "\(maps)?watch=true&resourceVersion=\(start)"
    let stalled = harness.begin("GET", target)
    let slow = harness.begin("GET", target)
    harness.server.inject(.congested(stalled))
    harness.server.inject(.congested(slow))
    let revision = harness.put(map: 0, data: "2")
    harness.advance(.seconds(29))
    #expect(harness.server.aborted.isEmpty && harness.server.core.watchCount == 2)
    harness.server.inject(.writable(slow))
    harness.server.inject(.congested(slow))
    harness.advance(.seconds(2))
    #expect(harness.server.aborted == [stalled] && harness.server.core.watchCount == 1)
    #expect(harness.frames(of: stalled).isEmpty)
    #expect(summaries(harness.frames(of: slow)) == ["MODIFIED m0 \(revision)"])
    // A late event for the aborted watch is ignored.
    harness.server.inject(.writable(stalled))
    harness.server.inject(.closed(stalled))
    harness.server.inject(.writable(slow))
    harness.advance(.seconds(60))
    #expect(harness.server.aborted == [stalled])
  }

  @Test func `a watch that ends while congested is not aborted afterwards`() {
    let harness = APIHarness(namespace: "w", maps: 1)
    let short = harness.begin("GET", "\(maps)?watch=true&timeoutSeconds=10")
    harness.server.inject(.congested(short))
    harness.advance(.seconds(60))
    #expect(harness.server.ended.contains(short) && harness.server.aborted.isEmpty)
  }

  @Test func `a watch that lags behind the oldest cached change gets a 410`() {
    let harness = APIHarness()
    let server = harness.startServer { $0.cacheLimits.changesMax = 10 }
    harness.put(map: 0)
    let start = harness.store.revision
    let slow = server.begin(APIRequest.get("\(maps)?watch=true&resourceVersion=\(start)"))
    server.inject(.congested(slow))
    for number in 0..<30 { harness.put(map: number) }
    harness.runUntilIdle()
    #expect(server.bodies[slow] == nil)
    server.inject(.writable(slow))
    #expect(server.frames(of: slow).map { $0["object"]?["code"] } == [410])
    #expect(server.ended.contains(slow))
  }

  @Test func `a watch resumes on another API server from its last revision`() {
    let harness = APIHarness(namespace: "w", maps: 3)
    let start = harness.store.revision
    let watch = harness.begin("GET", "\(maps)?watch=true&resourceVersion=\(start)")
    let first = harness.put(map: 3)
    harness.runUntilIdle()
    #expect(summaries(harness.frames(of: watch)) == ["ADDED m3 \(first)"])
    harness.server.kill()
    let second = harness.put(map: 4)
    let third = harness.delete(map: 0)
    let successor = harness.startServer()
    let next = successor.begin(APIRequest.get("\(maps)?watch=true&resourceVersion=\(first)"))
    #expect(summaries(successor.frames(of: next)) == ["ADDED m4 \(second)", "DELETED m0 \(third)"])
  }

  @Test func `a watch that arrives before the cache is populated still gets the earlier changes`() {
    let harness = APIHarness(namespace: "w", maps: 3)
    let start = harness.store.revision
    let changed = harness.put(map: 0, data: "2")
    let successor = harness.startServer(isHeld: true)
    let watch = successor.begin(.get("\(maps)?watch=true&resourceVersion=\(start)"))
    #expect(!successor.core.isReady && successor.heads[watch] == nil)
    successor.holds = { _ in false }
    successor.release()
    harness.runUntilIdle()
    #expect(summaries(successor.frames(of: watch)) == ["MODIFIED m0 \(changed)"])
  }

  /// A server with many objects is available quickly. Only watches from an earlier revision must
  /// wait.
  @Test func `a new server serves other requests while a resumed watch waits for earlier changes`()
  {
    let harness = APIHarness(namespace: "w", maps: 3)
    let start = harness.store.revision
    let changed = harness.put(map: 0, data: "2")
    let successor = harness.startServer(holdsDeliveries: true)
    #expect(successor.core.isReady && successor.send("GET", maps).json["items"]?.array?.count == 3)
    let fresh = successor.begin(.get("\(maps)?watch=true&resourceVersion=\(changed)"))
    let resumed = successor.begin(.get("\(maps)?watch=true&resourceVersion=\(start)"))
    let gone = successor.begin(.get("\(maps)?watch=true&resourceVersion=\(start)"))
    #expect(successor.heads[fresh]?.code == 200 && successor.heads[resumed] == nil)
    successor.inject(.closed(gone))
    let later = harness.put(map: 1, data: "2")
    successor.holdsDeliveries = false
    harness.runUntilIdle()
    #expect(
      summaries(successor.frames(of: resumed)) == [
        "MODIFIED m0 \(changed)", "MODIFIED m1 \(later)",
      ])
    #expect(summaries(successor.frames(of: fresh)) == ["MODIFIED m1 \(later)"])
    #expect(successor.heads[gone] == nil)
  }

  @Test func `watches of both Event versions report the same event`() {
    let harness = APIHarness(namespace: "w", maps: 0)
    let value: JSONValue = [
      "apiVersion": "v1", "kind": "Event", "metadata": ["name": "e", "namespace": "w", "uid": "u"],
      "involvedObject": ["kind": "Pod", "name": "p"], "message": "hello", "reason": "Said",
    ]
    harness.store.put("/registry/events/w/e", Bytes(value.text()))
    harness.runUntilIdle()
    let path = "/apis/events.k8s.io/v1/namespaces/w/events"
    let event = harness.send("GET", "\(path)/e").json
    #expect(event["apiVersion"] == "events.k8s.io/v1" && event["note"] == "hello")
    #expect(event["regarding"]?["name"] == "p" && event["involvedObject"] == nil)
    let watch = harness.begin("GET", "\(path)?watch=true&fieldSelector=regarding.name%3Dp")
    #expect(harness.frames(of: watch).first?["object"]?["note"] == "hello")
    let core = harness.begin(
      "GET", "/api/v1/events?watch=true&fieldSelector=involvedObject.name%3Dp,reason!%3DOther")
    #expect(harness.frames(of: core).first?["object"]?["message"] == "hello")
  }
}

extension APIRequest {
  static func get(_ target: String) -> APIRequest {
    var request = APIRequest(method: "GET", target: target)
    request.certificate = .administrator
    return request
  }
}
