import Base
import EtcdAPI
import Protobuf
import Testing

@testable import StoreClientCore

@Suite struct `Watch cursor` {
  @Test func `a new stream resumes after the last event`() {
    var cursor = WatchCursor(WatchCreateRequest(key: "k", startRevision: 5))
    #expect(
      cursor.handleResponse(WatchResponse(header: header(9), created: true))
        == .created(revision: 9))
    #expect(cursor.request.startRevision == 5)
    // While a watch catches up, the header's revision may be far ahead of its events.
    let events = WatchResponse(header: header(9), events: [put("k", at: 5), put("k", at: 6)])
    #expect(cursor.handleResponse(events) == .deliver(WatchBatch(events)))
    #expect(cursor.request.startRevision == 7)
    let progress = WatchResponse(header: header(20))
    #expect(cursor.handleResponse(progress) == .deliver(WatchBatch(progress)))
    #expect(cursor.request.startRevision == 21)
  }

  @Test func `a watch from the current revision misses no events while it reconnects`() {
    var cursor = WatchCursor(WatchCreateRequest(key: "k"))
    _ = cursor.handleResponse(WatchResponse(header: header(9), created: true))
    #expect(cursor.request.startRevision == 10)
  }

  @Test func `a progress notification does not lower a future start revision`() {
    var cursor = WatchCursor(WatchCreateRequest(key: "k", startRevision: 100))
    _ = cursor.handleResponse(WatchResponse(header: header(9), created: true))
    _ = cursor.handleResponse(WatchResponse(header: header(12)))
    #expect(cursor.request.startRevision == 100)
  }

  @Test func `a cancellation ends the watch with the matching error`() {
    var cursor = WatchCursor(WatchCreateRequest(key: "k"))
    #expect(
      cursor.handleResponse(WatchResponse(canceled: true, compactRevision: 40))
        == .fail(.compacted(oldest: 40)))
    // An authorization failure sets both `created` and `canceled` in one response.
    let denied = WatchResponse(
      created: true, canceled: true, cancelReason: "etcdserver: permission denied")
    #expect(cursor.handleResponse(denied) == .fail(.status(.permissionDenied)))
    #expect(
      cursor.handleResponse(WatchResponse(canceled: true, cancelReason: "etcdserver: no leader"))
        == .reconnect)
    #expect(
      cursor.handleResponse(WatchResponse(canceled: true, cancelReason: "grant removed"))
        == .fail(.watchCanceled(reason: "grant removed")))
  }
}

@Suite struct `Client watches` {
  private let id = StoreWatchID(1)

  private func created(_ revision: Int64) -> Bytes {
    WatchResponse(header: header(revision), created: true).encoded
  }

  @Test(arguments: [true, false])
  func `a watch leaves a member that timed out as soon as another member responds`(isCreated: Bool)
    throws
  {
    var harness = ClientCoreHarness()
    harness.step(.watch(id, WatchCreateRequest(key: "k")))
    let first = try #require(harness.opened.first).stream
    if isCreated { harness.step(.received(first, created(5))) }
    harness.step(.keepAlive(StoreCallID(1), lease: 7))
    harness.step(.responded(try #require(harness.opened.first).stream, .failure(.deadline)))
    #expect(harness.cancelled.isEmpty && harness.endpoints == [1])
    let renewal = LeaseKeepAliveResponse(id: 7, ttl: 9).encoded
    harness.step(.responded(try #require(harness.opened.first).stream, .success(renewal)))
    #expect(harness.cancelled == [first] && harness.endpoints == [1])
    let resumed = WatchCreateRequest(key: "k", startRevision: isCreated ? 6 : 0)
    #expect(harness.sent == [WatchRequest(requestUnion: .create(resumed)).encoded])
  }

  @Test func `events are neither lost nor repeated over a broken connection`() throws {
    var harness = ClientCoreHarness()
    harness.step(.watch(id, WatchCreateRequest(key: "k")))
    let first = try #require(harness.opened.first).stream
    let batch = WatchResponse(header: header(2), events: [put("k", at: 2)])
    harness.step(.received(first, created(1)), .received(first, batch.encoded))
    #expect(harness.reports == [.delivered(id, .success(WatchBatch(batch)))])
    harness.step(.ended(first, reset))
    #expect(harness.endpoints == [1] && harness.reports.isEmpty)
    let resumed = WatchRequest(
      requestUnion: .create(WatchCreateRequest(key: "k", startRevision: 3)))
    #expect(harness.sent == [resumed.encoded])
    // Late messages on the old stream are not delivered twice.
    harness.step(.received(first, batch.encoded))
    #expect(harness.reports.isEmpty)
  }

  @Test func `progress is requested once the watch is created, and again on the next stream`()
    throws
  {
    let progress = WatchRequest(requestUnion: .progress(WatchProgressRequest())).encoded
    var harness = ClientCoreHarness()
    harness.step(.watch(id, WatchCreateRequest(key: "k", startRevision: 2)), .requestProgress(id))
    let first = try #require(harness.opened.first).stream
    #expect(!harness.sent.contains(progress))
    harness.step(.received(first, created(3)))
    #expect(harness.sent == [progress])
    harness.step(.ended(first, reset))
    let second = try #require(harness.opened.first).stream
    harness.step(.received(second, created(4)))
    #expect(harness.sent == [progress])
    harness.step(.received(second, WatchResponse(header: header(4), watchID: -1).encoded))
    #expect(StoreEvent(harness.reports[0]) == .delivered(id, .events(revision: 4, [])))
  }

  @Test func `a watch moves from a member without a leader, and ends on a rejection`() throws {
    var harness = ClientCoreHarness()
    harness.step(.watch(id, WatchCreateRequest(key: "k", startRevision: 2)))
    let first = try #require(harness.opened.first).stream
    let leaderless = WatchResponse(canceled: true, cancelReason: "etcdserver: no leader")
    harness.step(.received(first, leaderless.encoded))
    #expect(harness.cancelled == [first] && harness.endpoints == [1])
    let second = try #require(harness.opened.first).stream
    let denied = WatchResponse(canceled: true, cancelReason: "etcdserver: permission denied")
    harness.step(.received(second, denied.encoded))
    #expect(harness.reports == [.delivered(id, .failure(.status(.permissionDenied)))])
    #expect(harness.core.isIdle && harness.cancelled == [second])
  }
}
