import Base
import EtcdAPI
import Protobuf
import Testing

@testable import StoreClientCore

@Suite struct `What a watch has delivered` {
  @Test func `a new stream goes on behind the last event`() {
    var cursor = WatchCursor(WatchCreateRequest(key: "k", startRevision: 5))
    #expect(cursor.take(WatchResponse(header: header(9), created: true)) == .created(revision: 9))
    #expect(cursor.request.startRevision == 5)
    // A catching-up watcher's header may lie far ahead of its events.
    let events = WatchResponse(header: header(9), events: [put("k", at: 5), put("k", at: 6)])
    #expect(cursor.take(events) == .deliver(WatchBatch(events)))
    #expect(cursor.request.startRevision == 7)
    let progress = WatchResponse(header: header(20))
    #expect(cursor.take(progress) == .deliver(WatchBatch(progress)))
    #expect(cursor.request.startRevision == 21)
  }

  @Test func `a watch from now on does not skip what happens while it reconnects`() {
    var cursor = WatchCursor(WatchCreateRequest(key: "k"))
    _ = cursor.take(WatchResponse(header: header(9), created: true))
    #expect(cursor.request.startRevision == 10)
  }

  @Test func `progress behind a future start does not move the start back`() {
    var cursor = WatchCursor(WatchCreateRequest(key: "k", startRevision: 100))
    _ = cursor.take(WatchResponse(header: header(9), created: true))
    _ = cursor.take(WatchResponse(header: header(12)))
    #expect(cursor.request.startRevision == 100)
  }

  @Test func `cancellations end the watch by their reason`() {
    var cursor = WatchCursor(WatchCreateRequest(key: "k"))
    #expect(
      cursor.take(WatchResponse(canceled: true, compactRevision: 40))
        == .fail(.compacted(oldest: 40)))
    // Authorisation: created and canceled in one response.
    let denied = WatchResponse(
      created: true, canceled: true, cancelReason: "etcdserver: permission denied")
    #expect(cursor.take(denied) == .fail(.status(.permissionDenied)))
    #expect(
      cursor.take(WatchResponse(canceled: true, cancelReason: "etcdserver: no leader"))
        == .reconnect)
    #expect(
      cursor.take(WatchResponse(canceled: true, cancelReason: "grant removed"))
        == .fail(.watchCanceled(reason: "grant removed")))
  }
}

@Suite struct `A client's watches` {
  private let id = StoreWatchID(1)

  private func created(_ revision: Int64) -> Bytes {
    WatchResponse(header: header(revision), created: true).encoded
  }

  @Test(arguments: [true, false])
  func `a watch leaves a member that timed out once another one responds`(isCreated: Bool) throws {
    var stage = ClientStage()
    stage.take(.watch(id, WatchCreateRequest(key: "k")))
    let first = try #require(stage.opened.first).stream
    if isCreated { stage.take(.received(first, created(5))) }
    stage.take(.keepAlive(StoreCallID(1), lease: 7))
    stage.take(.answered(try #require(stage.opened.first).stream, .failure(.deadline)))
    #expect(stage.cancelled.isEmpty && stage.endpoints == [1])
    let renewal = LeaseKeepAliveResponse(id: 7, ttl: 9).encoded
    stage.take(.answered(try #require(stage.opened.first).stream, .success(renewal)))
    #expect(stage.cancelled == [first] && stage.endpoints == [1])
    let resumed = WatchCreateRequest(key: "k", startRevision: isCreated ? 6 : 0)
    #expect(stage.sent == [WatchRequest(requestUnion: .create(resumed)).encoded])
  }

  @Test func `events are neither lost nor repeated over a broken connection`() throws {
    var stage = ClientStage()
    stage.take(.watch(id, WatchCreateRequest(key: "k")))
    let first = try #require(stage.opened.first).stream
    let batch = WatchResponse(header: header(2), events: [put("k", at: 2)])
    stage.take(.received(first, created(1)), .received(first, batch.encoded))
    #expect(stage.reports == [.delivered(id, .success(WatchBatch(batch)))])
    stage.take(.ended(first, reset))
    #expect(stage.endpoints == [1] && stage.reports.isEmpty)
    let resumed = WatchRequest(
      requestUnion: .create(WatchCreateRequest(key: "k", startRevision: 3)))
    #expect(stage.sent == [resumed.encoded])
    // What the old stream still brings is not delivered twice.
    stage.take(.received(first, batch.encoded))
    #expect(stage.reports.isEmpty)
  }

  @Test func `progress is asked for once the watch is taken, and again on the next stream`() throws
  {
    let progress = WatchRequest(requestUnion: .progress(WatchProgressRequest())).encoded
    var stage = ClientStage()
    stage.take(.watch(id, WatchCreateRequest(key: "k", startRevision: 2)), .requestProgress(id))
    let first = try #require(stage.opened.first).stream
    #expect(!stage.sent.contains(progress))
    stage.take(.received(first, created(3)))
    #expect(stage.sent == [progress])
    stage.take(.ended(first, reset))
    let second = try #require(stage.opened.first).stream
    stage.take(.received(second, created(4)))
    #expect(stage.sent == [progress])
    stage.take(.received(second, WatchResponse(header: header(4), watchID: -1).encoded))
    #expect(StoreEvent(stage.reports[0]) == .delivered(id, .events(revision: 4, [])))
  }

  @Test func `a member that lost its leader is left, a refusal ends the watch`() throws {
    var stage = ClientStage()
    stage.take(.watch(id, WatchCreateRequest(key: "k", startRevision: 2)))
    let first = try #require(stage.opened.first).stream
    let leaderless = WatchResponse(canceled: true, cancelReason: "etcdserver: no leader")
    stage.take(.received(first, leaderless.encoded))
    #expect(stage.cancelled == [first] && stage.endpoints == [1])
    let second = try #require(stage.opened.first).stream
    let denied = WatchResponse(canceled: true, cancelReason: "etcdserver: permission denied")
    stage.take(.received(second, denied.encoded))
    #expect(stage.reports == [.delivered(id, .failure(.status(.permissionDenied)))])
    #expect(stage.core.isIdle && stage.cancelled == [second])
  }
}
