import Base
import EtcdAPI
import Protobuf
import Testing

@testable import StoreClientCore

private let read = UnaryRequest.range(RangeRequest(key: "k"))
private let write = UnaryRequest.put(PutRequest(key: "k", value: "v"))
private let id = StoreCallID(1)

/// The rule of etcd's clientv3: reads are retried on Unavailable, and writes only if they were not
/// sent.
@Suite struct `Retry rules` {
  @Test func `a request that was not sent is always retried`() {
    #expect(RetryRule.repeatable.decision(on: refused) == .retry)
    #expect(RetryRule.onlyIfNotSent.decision(on: refused) == .retry)
  }

  @Test func `a write that a member may have received is never retried`() {
    let failure = ConnectionFailure(endpoint: "a:1", reason: "reset")
    #expect(RetryRule.onlyIfNotSent.decision(on: reset) == .fail(.outcomeUnknown(failure)))
    #expect(RetryRule.onlyIfNotSent.decision(on: .deadline) == .fail(.timedOut(cause: nil)))
    for status in [EtcdStatus.noLeader, .leaderChanged, .timedOut, .stopped] {
      #expect(RetryRule.onlyIfNotSent.decision(on: .status(status)) == .fail(.status(status)))
    }
  }

  @Test func `a read is retried only if the member is unavailable`() {
    #expect(RetryRule.repeatable.decision(on: reset) == .retry)
    #expect(RetryRule.repeatable.decision(on: .status(.noLeader)) == .retry)
    for status in [EtcdStatus.permissionDenied, .compacted, .tooManyRequests, .corrupt] {
      #expect(RetryRule.repeatable.decision(on: .status(status)) == .fail(.status(status)))
    }
  }

  @Test func `a stream is reopened after errors that indicate a broken connection`() {
    #expect(RetryRule.stream.decision(on: reset) == .retry)
    #expect(RetryRule.stream.decision(on: .deadline) == .retry)
    #expect(RetryRule.stream.decision(on: .status(.noLeader)) == .retry)
    let broken = EtcdStatus(code: 13, text: "stream terminated by RST_STREAM")
    #expect(RetryRule.stream.decision(on: .status(broken)) == .retry)
    #expect(
      RetryRule.stream.decision(on: .status(.permissionDenied)) == .fail(.status(.permissionDenied))
    )
  }

  @Test func `every endpoint is tried before the first backoff, and the backoff is bounded`() {
    var delay = RetryBackoff(endpoints: 3)
    let waits = (0..<10).map { _ in delay.nextDelay() }
    #expect(waits[0...1].allSatisfy { $0 == .zero })
    #expect(waits[2] == .milliseconds(25))
    #expect(waits.last == .milliseconds(800))
  }

  @Test func `a transaction counts as a read only when no branch writes at any depth`() {
    let read = RequestOp(request: .range(RangeRequest(key: "k")))
    let write = RequestOp(request: .put(PutRequest(key: "k")))
    #expect(TxnRequest(success: [read], failure: [read]).isReadOnly)
    #expect(!TxnRequest(success: [read], failure: [write]).isReadOnly)
    let nested = RequestOp(request: .txn(TxnRequest(success: [write])))
    #expect(!TxnRequest(success: [nested]).isReadOnly)
  }
}

@Suite struct `Client calls` {
  @Test(arguments: [1, 2])
  func `a write that a learner rejects goes to another endpoint, if there is one`(
    endpoints: Int
  ) throws {
    var harness = ClientCoreHarness(endpoints: endpoints)
    harness.step(.call(id, write))
    let first = try #require(harness.opened.first)
    harness.step(.responded(first.stream, .failure(.status(.notSupportedForLearner))))
    let rejection = ClientCore.CallerNotification.responded(
      id, .put, .failure(.status(.notSupportedForLearner)))
    #expect(harness.endpoints == (endpoints == 1 ? [] : [1]))
    #expect(harness.reports == (endpoints == 1 ? [rejection] : []))
  }

  @Test func `a lost read is retried on the next member, with half of the timeout`() throws {
    var harness = ClientCoreHarness()
    harness.step(.call(id, read))
    guard case .call(let first, endpoint: 0, .range, _, timeout: .seconds(2)) = harness.effects[0]
    else { return #expect(Bool(false), "\(harness.effects)") }
    harness.step(.responded(first, .failure(reset)))
    let second = try #require(harness.opened.first)
    #expect(harness.endpoints == [1] && harness.reports.isEmpty)
    // The response on the old connection arrives too late.
    harness.step(.responded(first, .success("old")))
    #expect(harness.effects.isEmpty)
    harness.step(.responded(second.stream, .success("new")))
    #expect(harness.reports == [.responded(id, .range, .success("new"))])
    #expect(harness.core.isIdle)
  }

  @Test func `a write is not retried after its connection breaks, and the client fails over`()
    throws
  {
    var harness = ClientCoreHarness()
    harness.step(.call(id, write))
    let first = try #require(harness.opened.first)
    harness.step(.responded(first.stream, .failure(reset)))
    let cause = ConnectionFailure(endpoint: "a:1", reason: "reset")
    #expect(harness.reports == [.responded(id, .put, .failure(.outcomeUnknown(cause)))])
    harness.step(.call(StoreCallID(2), write))
    #expect(harness.endpoints == [1])
  }

  @Test func `a write is retried until it reaches a member`() throws {
    var harness = ClientCoreHarness()
    harness.step(.call(id, write))
    for endpoint in [1, 2, 0, 1] {
      let last = try #require(harness.opened.first)
      harness.step(.responded(last.stream, .failure(refused)))
      if let wake = harness.wake { harness.advance(wake - harness.now) }
      #expect(harness.endpoints == [endpoint])
    }
  }

  @Test func `calls that fail together cause only one failover`() throws {
    var harness = ClientCoreHarness()
    harness.step(.call(id, read), .call(StoreCallID(2), read))
    let streams = harness.opened.map(\.stream)
    harness.step(.responded(streams[0], .failure(reset)), .responded(streams[1], .failure(reset)))
    #expect(harness.endpoints == [1, 1])
  }

  @Test func `a call times out with the connection error if no member is reachable`() throws {
    var harness = ClientCoreHarness(endpoints: 1, requestTimeout: .milliseconds(100))
    harness.step(.call(id, write))
    var attempts = 0
    while harness.reports.isEmpty, attempts < 20 {
      attempts += 1
      let last = try #require(harness.opened.first)
      harness.step(.responded(last.stream, .failure(refused)))
      if let wake = harness.wake { harness.advance(wake - harness.now) }
    }
    let cause = ConnectionFailure(endpoint: "a:1", reason: "refused")
    #expect(harness.reports == [.responded(id, .put, .failure(.timedOut(cause: cause)))])
    #expect(harness.now == Instant(nanoseconds: 100_000_000) && attempts < 20)
    #expect(StoreError.timedOut(cause: cause).description == "context deadline exceeded")
  }

  @Test(arguments: [(refused, "refused"), (.notConnected(to: "a:1"), "timed out while connecting")])
  func `a call that times out while reconnecting reports its earlier error`(
    first: CallFailure, reason: String
  ) throws {
    var harness = ClientCoreHarness(requestTimeout: .seconds(2))
    harness.step(.call(id, write))
    harness.step(.responded(try #require(harness.opened.first).stream, .failure(first)))
    let last = try #require(harness.opened.first)
    harness.advance(.seconds(2))
    harness.step(.responded(last.stream, .failure(.notConnected(to: "b:1"))))
    let cause = ConnectionFailure(endpoint: "a:1", reason: reason)
    #expect(harness.reports == [.responded(id, .put, .failure(.timedOut(cause: cause)))])
  }

  @Test func `a cancelled call ends its stream and reports nothing`() throws {
    var harness = ClientCoreHarness()
    harness.step(.call(id, read))
    let stream = try #require(harness.opened.first).stream
    harness.step(.cancelCall(id))
    #expect(harness.cancelled == [stream] && harness.reports.isEmpty)
    harness.step(.responded(stream, .success("late")))
    #expect(harness.effects.isEmpty)
  }

  @Test func `closing the client cancels running calls and rejects new ones`() {
    var harness = ClientCoreHarness()
    let watch = StoreWatchID(7)
    harness.step(.call(id, read), .watch(watch, WatchCreateRequest(key: "k")))
    harness.step(.close)
    #expect(harness.cancelled.count == 2)
    let ends: [ClientCore.CallerNotification] = [
      .responded(id, .range, .failure(.cancelled)), .delivered(watch, .failure(.cancelled)),
    ]
    #expect(harness.reports == ends)
    harness.step(.call(id, read), .watch(watch, WatchCreateRequest(key: "k")))
    #expect(harness.reports == ends && harness.opened.isEmpty)
  }
}

@Suite struct `Lease keep-alive` {
  private func response(_ ttl: Int64) -> Result<Bytes, CallFailure> {
    .success(LeaseKeepAliveResponse(id: 7, ttl: ttl).encoded)
  }

  @Test func `a lease is renewed every third of its TTL, on any member that responds`() throws {
    var harness = ClientCoreHarness()
    harness.step(.keepAlive(id, lease: 7))
    #expect(harness.sent == [LeaseKeepAliveRequest(id: 7).encoded])
    let first = try #require(harness.opened.first).stream
    // The client abandons a member that does not respond for two seconds.
    harness.step(.responded(first, .failure(.deadline)))
    #expect(harness.endpoints == [1])
    let second = try #require(harness.opened.first).stream
    harness.step(.responded(second, response(9)))
    #expect(harness.reports.count == 1)
    #expect(harness.wake == harness.now + .seconds(3))
    harness.advance(.seconds(3))
    #expect(harness.endpoints == [1])
  }

  @Test func `an unanswered keep-alive fails at lease expiry, or at the timeout if never renewed`()
    throws
  {
    for hasRenewed in [true, false] {
      var harness = ClientCoreHarness(endpoints: 1, requestTimeout: .seconds(4))
      harness.step(.keepAlive(id, lease: 7))
      if hasRenewed {
        harness.step(.responded(try #require(harness.opened.first).stream, response(6)))
        harness.advance(.seconds(2))
      }
      while harness.reports.isEmpty, harness.now < Instant(nanoseconds: 60_000_000_000) {
        let last = try #require(harness.opened.first)
        harness.step(.responded(last.stream, .failure(refused)))
        if let wake = harness.wake { harness.advance(wake - harness.now) }
      }
      let cause = ConnectionFailure(endpoint: "a:1", reason: "refused")
      let end = hasRenewed ? StoreError.leaseExpired : .timedOut(cause: cause)
      #expect(harness.reports == [.responded(id, .leaseKeepAlive, .failure(end))])
      #expect(harness.now == Instant(nanoseconds: hasRenewed ? 6_000_000_000 : 4_000_000_000))
    }
  }

  @Test(arguments: [100, 1900, 2500, 3500])
  func `a lease keep-alive continues when renewals are slow`(milliseconds: Int)
    throws
  {
    let latency = Duration.milliseconds(milliseconds)
    var harness = ClientCoreHarness()
    harness.step(.keepAlive(id, lease: 7))
    harness.step(.responded(try #require(harness.opened.first).stream, response(10)))
    var renewals = 0
    while renewals < 5 {
      if harness.opened.isEmpty { harness.advance(try #require(harness.wake) - harness.now) }
      let (stream, timeout) = (
        try #require(harness.opened.first).stream, try #require(harness.timeout)
      )
      harness.advance(min(latency, timeout))
      harness.step(.responded(stream, latency < timeout ? response(10) : .failure(.deadline)))
      if latency < timeout { renewals += 1 }
    }
    // Once writes are fast again, the client abandons a hung member after two seconds.
    harness.advance(.seconds(4))
    harness.step(.responded(try #require(harness.opened.first).stream, response(10)))
    harness.advance(.seconds(4))
    #expect(harness.timeout == .seconds(2))
  }

  @Test func `a keep-alive ends when its lease no longer exists`() throws {
    var harness = ClientCoreHarness()
    harness.step(.keepAlive(id, lease: 7))
    let stream = try #require(harness.opened.first).stream
    harness.step(.responded(stream, response(0)))
    #expect(harness.reports == [.responded(id, .leaseKeepAlive, .failure(.leaseExpired))])
    #expect(harness.core.isIdle)
  }
}
