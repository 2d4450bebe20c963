import Base
import EtcdAPI
import Protobuf
import Testing

@testable import StoreClientCore

private let write = TxnRequest(success: [
  RequestOp(request: .put(PutRequest(key: "k", value: "v")))
])
private let id = StoreCallID(1)

@Suite struct `Store results as delivered to control plane components` {
  /// Returns the component's event when its only member responds with `result`.
  private func event(
    to call: StoreCall, _ result: Result<Bytes, CallFailure>
  ) throws -> StoreEvent {
    var harness = ClientCoreHarness(endpoints: 1)
    harness.step(ClientCore.Event(.call(id, call)))
    harness.step(.responded(try #require(harness.opened.first).stream, result))
    return StoreEvent(try #require(harness.reports.first))
  }

  @Test func `each StoreCall case produces the matching StoreResult case`() throws {
    let cases: [(StoreCall, Bytes, StoreResult)] = [
      (
        .range(RangeRequest(key: "k")), RangeResponse(count: 3).encoded,
        .range(RangeResponse(count: 3))
      ),
      (.txn(write), TxnResponse(succeeded: true).encoded, .txn(TxnResponse(succeeded: true))),
      (
        .leaseGrant(ttlSeconds: 10), LeaseGrantResponse(id: 9, ttl: 10).encoded,
        .leaseGrant(LeaseGrantResponse(id: 9, ttl: 10))
      ),
      (.leaseRevoke(id: 9), LeaseRevokeResponse().encoded, .leaseRevoke),
      (
        .leaseKeepAlive(id: 9), LeaseKeepAliveResponse(id: 9, ttl: 0).encoded,
        .leaseKeepAlive(ttlSeconds: 0)
      ),
    ]
    for (call, bytes, expected) in cases {
      #expect(try event(to: call, .success(bytes)) == .completed(id, expected))
    }
  }

  /// The outcome is unknown if the request may have been forwarded to the leader, and definite if
  /// it was rejected before.
  @Test(arguments: [
    (CallFailure.status(.noSpace), StoreResult.rejected(.noSpace)),
    (.status(.permissionDenied), .rejected(.permissionDenied)),
    (.status(.tooManyRequests), .rejected(.tooManyRequests)),
    (.status(.leaseNotFound), .rejected(.leaseNotFound)),
    (.status(.leaderChanged), .unknown), (.status(.timedOut), .unknown),
    (.status(.stopped), .unknown), (.status(.deadlineExceeded), .unknown),
    (reset, .unknown), (.deadline, .unknown),
  ])
  func `a failed write is reported as rejected or as having an unknown outcome`(
    failure: CallFailure, expected: StoreResult
  ) throws {
    #expect(try event(to: .txn(write), .failure(failure)) == .completed(id, expected))
  }

  @Test func `watch events are delivered with the last event's revision, not the header's`() {
    let watch = StoreWatchID(1)
    // While the watch catches up, the header's revision is ahead of the events.
    let events = WatchResponse(header: header(9), events: [put("k", at: 5)])
    #expect(
      StoreEvent(.delivered(watch, .success(WatchBatch(events))))
        == .delivered(watch, .events(revision: 5, events.events)))
    #expect(
      StoreEvent(.delivered(watch, .failure(.compacted(oldest: 40))))
        == .delivered(watch, .compacted(oldest: 40)))
  }
}
