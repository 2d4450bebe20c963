import Base
import EtcdAPI
import Protobuf
import Testing

@testable import StoreClientCore

private let read = UnaryRequest.range(RangeRequest(key: "k"))
private let write = UnaryRequest.put(PutRequest(key: "k", value: "v"))
private let id = StoreCallID(1)

/// etcd clientv3's rule: reads are repeated on Unavailable, writes only when unseen.
@Suite struct `Repeating calls` {
  @Test func `what no member has seen is always sent again`() {
    #expect(RetryRule.repeatable.verdict(on: refused) == .again)
    #expect(RetryRule.onlyUnseen.verdict(on: refused) == .again)
  }

  @Test func `a write that a member may have seen is never sent again`() {
    let failure = ConnectionFailure(endpoint: "a:1", reason: "reset")
    #expect(RetryRule.onlyUnseen.verdict(on: reset) == .fail(.outcomeUnknown(failure)))
    #expect(RetryRule.onlyUnseen.verdict(on: .deadline) == .fail(.timedOut(cause: nil)))
    for status in [EtcdStatus.noLeader, .leaderChanged, .timedOut, .stopped] {
      #expect(RetryRule.onlyUnseen.verdict(on: .status(status)) == .fail(.status(status)))
    }
  }

  @Test func `a read goes to another member when one is unavailable, and no further otherwise`() {
    #expect(RetryRule.repeatable.verdict(on: reset) == .again)
    #expect(RetryRule.repeatable.verdict(on: .status(.noLeader)) == .again)
    for status in [EtcdStatus.permissionDenied, .compacted, .tooManyRequests, .corrupt] {
      #expect(RetryRule.repeatable.verdict(on: .status(status)) == .fail(.status(status)))
    }
  }

  @Test func `streams are opened anew after what stands for a broken connection`() {
    #expect(RetryRule.stream.verdict(on: reset) == .again)
    #expect(RetryRule.stream.verdict(on: .deadline) == .again)
    #expect(RetryRule.stream.verdict(on: .status(.noLeader)) == .again)
    let broken = EtcdStatus(code: 13, text: "stream terminated by RST_STREAM")
    #expect(RetryRule.stream.verdict(on: .status(broken)) == .again)
    #expect(
      RetryRule.stream.verdict(on: .status(.permissionDenied)) == .fail(.status(.permissionDenied)))
  }

  @Test func `every endpoint is tried before the first wait, and waits stay bounded`() {
    var delay = RetryDelay(endpoints: 3)
    let waits = (0..<10).map { _ in delay.next() }
    #expect(waits[0...1].allSatisfy { $0 == .zero })
    #expect(waits[2] == .milliseconds(25))
    #expect(waits.last == .milliseconds(800))
  }

  @Test func `a transaction counts as a read only when no branch writes at any depth`() {
    let read = RequestOp(request: .range(RangeRequest(key: "k")))
    let write = RequestOp(request: .put(PutRequest(key: "k")))
    #expect(TxnRequest(success: [read], failure: [read]).onlyReads)
    #expect(!TxnRequest(success: [read], failure: [write]).onlyReads)
    let nested = RequestOp(request: .txn(TxnRequest(success: [write])))
    #expect(!TxnRequest(success: [nested]).onlyReads)
  }
}

@Suite struct `A client's calls` {
  @Test(arguments: [1, 2])
  func `a write that a learner refuses goes to another endpoint, if there is one`(
    endpoints: Int
  ) throws {
    var stage = ClientStage(endpoints: endpoints)
    stage.take(.call(id, write))
    let first = try #require(stage.opened.first)
    stage.take(.answered(first.stream, .failure(.status(.notSupportedForLearner))))
    let refusal = ClientCore.Report.answered(id, .put, .failure(.status(.notSupportedForLearner)))
    #expect(stage.endpoints == (endpoints == 1 ? [] : [1]))
    #expect(stage.reports == (endpoints == 1 ? [refusal] : []))
  }

  @Test func `a read that is lost is asked of the next member, with half of the time`() throws {
    var stage = ClientStage()
    stage.take(.call(id, read))
    guard case .call(let first, endpoint: 0, .range, _, timeout: .seconds(2)) = stage.effects[0]
    else { return #expect(Bool(false), "\(stage.effects)") }
    stage.take(.answered(first, .failure(reset)))
    let second = try #require(stage.opened.first)
    #expect(stage.endpoints == [1] && stage.reports.isEmpty)
    // The old connection's answer comes too late.
    stage.take(.answered(first, .success("old")))
    #expect(stage.effects.isEmpty)
    stage.take(.answered(second.stream, .success("new")))
    #expect(stage.reports == [.answered(id, .range, .success("new"))])
    #expect(stage.core.isIdle)
  }

  @Test func `a write is sent once to a member that breaks off, then the next one is used`() throws
  {
    var stage = ClientStage()
    stage.take(.call(id, write))
    let first = try #require(stage.opened.first)
    stage.take(.answered(first.stream, .failure(reset)))
    let cause = ConnectionFailure(endpoint: "a:1", reason: "reset")
    #expect(stage.reports == [.answered(id, .put, .failure(.outcomeUnknown(cause)))])
    stage.take(.call(StoreCallID(2), write))
    #expect(stage.endpoints == [1])
  }

  @Test func `a write finds a member that can be reached`() throws {
    var stage = ClientStage()
    stage.take(.call(id, write))
    for endpoint in [1, 2, 0, 1] {
      let last = try #require(stage.opened.first)
      stage.take(.answered(last.stream, .failure(refused)))
      if let wake = stage.wake { stage.wait(wake - stage.now) }
      #expect(stage.endpoints == [endpoint])
    }
  }

  @Test func `calls that fail together turn to the next member once`() throws {
    var stage = ClientStage()
    stage.take(.call(id, read), .call(StoreCallID(2), read))
    let streams = stage.opened.map(\.stream)
    stage.take(.answered(streams[0], .failure(reset)), .answered(streams[1], .failure(reset)))
    #expect(stage.endpoints == [1, 1])
  }

  @Test func `without any member a call ends in its time and tells what stood in the way`() throws {
    var stage = ClientStage(endpoints: 1, requestTimeout: .milliseconds(100))
    stage.take(.call(id, write))
    var attempts = 0
    while stage.reports.isEmpty, attempts < 20 {
      attempts += 1
      let last = try #require(stage.opened.first)
      stage.take(.answered(last.stream, .failure(refused)))
      if let wake = stage.wake { stage.wait(wake - stage.now) }
    }
    let cause = ConnectionFailure(endpoint: "a:1", reason: "refused")
    #expect(stage.reports == [.answered(id, .put, .failure(.timedOut(cause: cause)))])
    #expect(stage.now == Instant(nanoseconds: 100_000_000) && attempts < 20)
    #expect(StoreError.timedOut(cause: cause).description == "context deadline exceeded")
  }

  @Test(arguments: [(refused, "refused"), (.notConnected(to: "a:1"), "timed out while connecting")])
  func `a last attempt with no time to connect does not hide the earlier error`(
    first: CallFailure, reason: String
  ) throws {
    var stage = ClientStage(requestTimeout: .seconds(2))
    stage.take(.call(id, write))
    stage.take(.answered(try #require(stage.opened.first).stream, .failure(first)))
    let last = try #require(stage.opened.first)
    stage.wait(.seconds(2))
    stage.take(.answered(last.stream, .failure(.notConnected(to: "b:1"))))
    let cause = ConnectionFailure(endpoint: "a:1", reason: reason)
    #expect(stage.reports == [.answered(id, .put, .failure(.timedOut(cause: cause)))])
  }

  @Test func `a cancelled call ends its stream and is not heard of again`() throws {
    var stage = ClientStage()
    stage.take(.call(id, read))
    let stream = try #require(stage.opened.first).stream
    stage.take(.cancelCall(id))
    #expect(stage.cancelled == [stream] && stage.reports.isEmpty)
    stage.take(.answered(stream, .success("late")))
    #expect(stage.effects.isEmpty)
  }

  @Test func `a closed client ends what is under way and refuses the rest`() {
    var stage = ClientStage()
    let watch = StoreWatchID(7)
    stage.take(.call(id, read), .watch(watch, WatchCreateRequest(key: "k")))
    stage.take(.close)
    #expect(stage.cancelled.count == 2)
    let ends: [ClientCore.Report] = [
      .answered(id, .range, .failure(.cancelled)), .delivered(watch, .failure(.cancelled)),
    ]
    #expect(stage.reports == ends)
    stage.take(.call(id, read), .watch(watch, WatchCreateRequest(key: "k")))
    #expect(stage.reports == ends && stage.opened.isEmpty)
  }
}

@Suite struct `Keeping a lease alive` {
  private func answer(_ ttl: Int64) -> Result<Bytes, CallFailure> {
    .success(LeaseKeepAliveResponse(id: 7, ttl: ttl).encoded)
  }

  @Test func `it is renewed each third of its time, at whichever member answers`() throws {
    var stage = ClientStage()
    stage.take(.keepAlive(id, lease: 7))
    #expect(stage.sent == [LeaseKeepAliveRequest(id: 7).encoded])
    let first = try #require(stage.opened.first).stream
    // A member that is silent for two seconds is given up.
    stage.take(.answered(first, .failure(.deadline)))
    #expect(stage.endpoints == [1])
    let second = try #require(stage.opened.first).stream
    stage.take(.answered(second, answer(9)))
    #expect(stage.reports.count == 1)
    #expect(stage.wake == stage.now + .seconds(3))
    stage.wait(.seconds(3))
    #expect(stage.endpoints == [1])
  }

  @Test func `without an answer it ends with the lease, or in a call's time before the first`()
    throws
  {
    for hasRenewed in [true, false] {
      var stage = ClientStage(endpoints: 1, requestTimeout: .seconds(4))
      stage.take(.keepAlive(id, lease: 7))
      if hasRenewed {
        stage.take(.answered(try #require(stage.opened.first).stream, answer(6)))
        stage.wait(.seconds(2))
      }
      while stage.reports.isEmpty, stage.now < Instant(nanoseconds: 60_000_000_000) {
        let last = try #require(stage.opened.first)
        stage.take(.answered(last.stream, .failure(refused)))
        if let wake = stage.wake { stage.wait(wake - stage.now) }
      }
      let cause = ConnectionFailure(endpoint: "a:1", reason: "refused")
      let end = hasRenewed ? StoreError.leaseExpired : .timedOut(cause: cause)
      #expect(stage.reports == [.answered(id, .leaseKeepAlive, .failure(end))])
      #expect(stage.now == Instant(nanoseconds: hasRenewed ? 6_000_000_000 : 4_000_000_000))
    }
  }

  @Test(arguments: [100, 1900, 2500, 3500])
  func `it survives when every write takes this many milliseconds`(milliseconds: Int) throws {
    let latency = Duration.milliseconds(milliseconds)
    var stage = ClientStage()
    stage.take(.keepAlive(id, lease: 7))
    stage.take(.answered(try #require(stage.opened.first).stream, answer(10)))
    var renewals = 0
    while renewals < 5 {
      if stage.opened.isEmpty { stage.wait(try #require(stage.wake) - stage.now) }
      let (stream, timeout) = (try #require(stage.opened.first).stream, try #require(stage.timeout))
      stage.wait(min(latency, timeout))
      stage.take(.answered(stream, latency < timeout ? answer(10) : .failure(.deadline)))
      if latency < timeout { renewals += 1 }
    }
    // Once writes are fast again, a member that hangs is left after two seconds.
    stage.wait(.seconds(4))
    stage.take(.answered(try #require(stage.opened.first).stream, answer(10)))
    stage.wait(.seconds(4))
    #expect(stage.timeout == .seconds(2))
  }

  @Test func `a lease that is gone ends the renewals`() throws {
    var stage = ClientStage()
    stage.take(.keepAlive(id, lease: 7))
    let stream = try #require(stage.opened.first).stream
    stage.take(.answered(stream, answer(0)))
    #expect(stage.reports == [.answered(id, .leaseKeepAlive, .failure(.leaseExpired))])
    #expect(stage.core.isIdle)
  }
}
