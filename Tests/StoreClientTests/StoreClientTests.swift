import Base
import EtcdAPI
import EventLoop
import Protobuf
import StoreClientCore
import Synchronization
import Testing

@testable import StoreClient

private let endpoint = "a:1"

private func client(_ members: ScriptedMembers, _ loop: EventLoop) throws -> StoreClient {
  members.client(try StoreEndpoint.parseList([endpoint]), loop: loop)
}

private func created(_ revision: Int64) -> Bytes {
  WatchResponse(header: ResponseHeader(revision: revision), created: true).encoded
}

private func change(_ key: Bytes, at revision: Int64) -> Bytes {
  WatchResponse(
    header: ResponseHeader(revision: revision),
    events: [Event(kv: KeyValue(key: key, modRevision: revision))]
  ).encoded
}

@Suite struct `The async store client` {
  @Test func `each kind of call gets its typed response, over one connection`() throws {
    let loop = try EventLoop()
    let members = ScriptedMembers([
      endpoint: .init(calls: [
        .success(RangeResponse(count: 3).encoded), .success(Bytes([0xFF])),
        .success(LeaseKeepAliveResponse(id: 7, ttl: 0).encoded),
      ])
    ])
    let client = try client(members, loop)
    try loop.runBlocking {
      let count = try await client.range(RangeRequest(key: "k")).count
      #expect(count == 3)
      await #expect(throws: StoreError.malformedResponse(.truncated(offset: 1))) {
        try await client.range(RangeRequest(key: "k"))
      }
      await #expect(throws: StoreError.leaseExpired) { try await client.keepAliveOnce(id: 7) }
    }
    #expect(members.log == ["a:1 dial", "a:1 range", "a:1 range", "a:1 leaseKeepAlive"])
  }

  @Test func `a closed client ends its calls and its watches`() throws {
    let loop = try EventLoop()
    let members = ScriptedMembers([:])
    let client = try client(members, loop)
    try loop.runBlocking {
      await client.close()
      await #expect(throws: StoreError.cancelled) { try await client.get("k") }
      for try await _ in client.watch(WatchCreateRequest(key: "k")) { Issue.record("a batch") }
    }
    #expect(members.log == [])
  }

  @Test func `cancelling a task ends its watch, also on the member`() throws {
    let loop = try EventLoop()
    let members = ScriptedMembers([endpoint: .init(streams: [[created(1), change("k", at: 2)]])])
    let client = try client(members, loop)
    try loop.runBlocking {
      let hasReceived = Mutex(false)
      let reading = Task {
        var count = 0
        for try await _ in client.watch(WatchCreateRequest(key: "k")) {
          count += 1
          hasReceived.withLock { $0 = true }
        }
        return count
      }
      while !hasReceived.withLock({ $0 }) { await Task.yield() }
      reading.cancel()
      let count = try await reading.value
      #expect(count == 1)
    }
    #expect(loop.run(atMost: .seconds(10)) { members.log.last == "a:1 cancel" })
  }

  @Test func `an unread watch applies backpressure to its member`() throws {
    let loop = try EventLoop()
    let messages = [created(1)] + (2...400).map { change("k", at: $0) }
    let members = ScriptedMembers([endpoint: .init(streams: [messages])])
    let client = try client(members, loop)
    try loop.runBlocking {
      var revisions: [Int64] = []
      for try await batch in client.watch(WatchCreateRequest(key: "k")) {
        revisions.append(batch.header.revision)
        if revisions.count == 1 { #expect(members.log.last == "a:1 pause") }
        if revisions.count == 399 { break }
      }
      #expect(revisions == Array(2...400))
    }
    #expect(members.log.contains("a:1 resume"))
  }

  @Test func `the keep-alive sequence ends when the lease expires`() throws {
    let loop = try EventLoop()
    let members = ScriptedMembers([
      endpoint: .init(calls: [.success(LeaseKeepAliveResponse(id: 7, ttl: 0).encoded)])
    ])
    let client = try client(members, loop)
    try loop.runBlocking {
      _ = await #expect(throws: StoreError.leaseExpired) {
        for try await _ in client.keepAlive(id: 7) {}
      }
    }
  }
}

@Suite struct `The executor of a component's store calls` {
  private let range = StoreCall.range(RangeRequest(key: "k"))

  @Test func `StoreEffectExecutor delivers responses on the event loop until it is closed`() throws
  {
    let loop = try EventLoop()
    let responses = (1...3).map {
      Result<Bytes, CallFailure>.success(RangeResponse(count: $0).encoded)
    }
    let members = ScriptedMembers([endpoint: .init(calls: responses)])
    var events: [StoreEvent] = []
    let caller = StoreEffectExecutor(client: try client(members, loop)) { events.append($0) }
    caller.perform(.call(StoreCallID(1), range))
    caller.perform(.call(StoreCallID(2), range))
    #expect(events.isEmpty)
    #expect(loop.run(atMost: .seconds(10)) { events.count == 2 })
    #expect(
      events
        == (1...2).map {
          .completed(StoreCallID(UInt64($0)), .range(RangeResponse(count: $0)))
        })
    caller.perform(.call(StoreCallID(3), range))
    #expect(loop.run(atMost: .seconds(10)) { members.log.count == 4 })
    caller.close()
    #expect(members.log.last == "a:1 cancel")
    #expect(!loop.run(atMost: .milliseconds(20)) { events.count > 2 })
  }
}
