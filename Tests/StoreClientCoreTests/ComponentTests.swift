import Base
import EtcdAPI
import Protobuf
import Testing

@testable import StoreClientCore

private let write = TxnRequest(success: [
  RequestOp(request: .put(PutRequest(key: "k", value: "v")))
])
private let id = StoreCallID(1)

@Suite struct `What a component hears` {
  /// How the component's call ends when its only member answers so.
  private func answer(
    to call: StoreCall, _ result: Result<Bytes, CallFailure>
  ) throws -> StoreEvent {
    var stage = ClientStage(endpoints: 1)
    stage.take(ClientCore.Event(.call(id, call)))
    stage.take(.answered(try #require(stage.opened.first).stream, result))
    return StoreEvent(try #require(stage.reports.first))
  }

  @Test func `each call is answered in its own kind`() throws {
    let answers: [(StoreCall, Bytes, StoreResult)] = [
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
    for (call, bytes, wanted) in answers {
      #expect(try answer(to: call, .success(bytes)) == .answered(id, wanted))
    }
  }

  /// What may have been handed on to the store's leader is unknown; what was refused before is not.
  @Test(arguments: [
    (CallFailure.status(.noSpace), StoreResult.refused(.noSpace)),
    (.status(.permissionDenied), .refused(.permissionDenied)),
    (.status(.tooManyRequests), .refused(.tooManyRequests)),
    (.status(.leaseNotFound), .refused(.leaseNotFound)),
    (.status(.leaderChanged), .unknown), (.status(.timedOut), .unknown),
    (.status(.stopped), .unknown), (.status(.deadlineExceeded), .unknown),
    (reset, .unknown), (.deadline, .unknown),
  ])
  func `a write that fails is refused or its outcome unknown`(
    failure: CallFailure, wanted: StoreResult
  ) throws {
    #expect(try answer(to: .txn(write), .failure(failure)) == .answered(id, wanted))
  }

  @Test func `deliveries name the last revision that they complete`() {
    let watch = StoreWatchID(1)
    // Catching up: the header lies ahead of the events.
    let events = WatchResponse(header: header(9), events: [put("k", at: 5)])
    #expect(
      StoreEvent(.delivered(watch, .success(WatchBatch(events))))
        == .delivered(watch, .events(revision: 5, events.events)))
    #expect(
      StoreEvent(.delivered(watch, .failure(.compacted(oldest: 40))))
        == .delivered(watch, .compacted(oldest: 40)))
  }
}
