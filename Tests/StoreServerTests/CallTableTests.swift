import Base
import EtcdAPI
import KVStore
import StoreServer
import StoreServerCore
import Testing

@Suite struct `The table of a store member's open gRPC calls` {
  private static let first = RequestOrigin(connection: 7, stream: 1)
  private static let second = RequestOrigin(connection: 7, stream: 3)

  private static func describe(_ event: ClientEvent?) -> String {
    switch event {
    case .request(let origin, let method, let identity, let body):
      "request \(origin.stream) \(method) \(identity?.commonName.text ?? "-") \(body.text)"
    case .halfClosed(let origin, _): "halfClosed \(origin.stream)"
    case .closed, .congested, .writable: "?"
    case nil: "nothing"
    }
  }

  @Test func `a message reaches the store member with its call's method and identity`() throws {
    var table = CallTable()
    let node = ClientIdentity(commonName: "n1", organizations: ["node"])
    table.recordOpened(Self.first, .put, identity: node)
    table.recordOpened(Self.second, .watch, identity: nil)
    #expect(Self.describe(try table.handleMessage("w", on: Self.second)) == "request 3 watch - w")
    #expect(Self.describe(try table.handleMessage("p", on: Self.first)) == "request 1 put n1 p")
    #expect(Self.describe(try table.handleHalfClose(Self.first)) == "nothing")
    #expect(Self.describe(try table.handleMessage("x", on: Self.second)) == "request 3 watch - x")
    #expect(Self.describe(try table.handleHalfClose(Self.second)) == "halfClosed 3")
  }

  @Test func `a unary call has exactly one message`() throws {
    var table = CallTable()
    table.recordOpened(Self.first, .range, identity: nil)
    #expect(throws: EtcdStatus.self) { try table.handleHalfClose(Self.first) }
    #expect(Self.describe(try table.handleMessage("a", on: Self.first)) == "request 1 range - a")
    let second = #expect(throws: EtcdStatus.self) { try table.handleMessage("b", on: Self.first) }
    #expect(second?.code == 13)
  }

  @Test func `the store member gets no events for a call that it has ended`() throws {
    var table = CallTable()
    table.recordOpened(Self.first, .range, identity: nil)
    #expect(table.removeCompletedCall(Self.first) == .range)
    #expect(table.removeCompletedCall(Self.first) == nil)
    #expect(table.removeAbortedCall(Self.first) == nil)
    #expect(Self.describe(try table.handleMessage("late", on: Self.first)) == "nothing")
    #expect(table.callCount == 0)
  }

  @Test func `a call that the client cancels is closed once`() {
    var table = CallTable()
    table.recordOpened(Self.first, .watch, identity: nil)
    #expect(table.removeAbortedCall(Self.first) == .watch)
    #expect(table.removeAbortedCall(Self.first) == nil)
    #expect(table.callCount == 0)
  }

  @Test func `only long-lived calls are listed as open streams`() {
    var table = CallTable()
    table.recordOpened(Self.second, .leaseKeepAlive, identity: nil)
    table.recordOpened(RequestOrigin(connection: 7, stream: 5), .put, identity: nil)
    table.recordOpened(Self.first, .watch, identity: nil)
    #expect(table.openStreams == [Self.first, Self.second])
  }

  @Test func `opening two calls on one stream is a precondition failure`() async {
    await #expect(processExitsWith: .failure) {
      var table = CallTable()
      table.recordOpened(RequestOrigin(connection: 1, stream: 1), .put, identity: nil)
      table.recordOpened(RequestOrigin(connection: 1, stream: 1), .put, identity: nil)
    }
  }
}
