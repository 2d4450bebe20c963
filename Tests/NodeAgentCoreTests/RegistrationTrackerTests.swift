import Base
import EtcdAPI
import NodeAgentCore
import Testing

@Suite struct `The registration of a Node` {
  private typealias State = NodeRegistrationTracker.State

  /// Returns the state after a new session lists these keys.
  private func state(from previous: State, listing keys: String...) -> State {
    var tracker = NodeRegistrationTracker(node: "n1", state: previous, entropy: 1)
    let page = RangeResponse(
      header: ResponseHeader(revision: 5), kvs: keys.map { KeyValue(key: Bytes($0), value: "x") })
    var effects: [NodeRegistrationTracker.Effect] = []
    tracker.step(
      [.start, .store(.completed(StoreCallID(1), .range(page)))],
      at: ClockReading(instant: Instant(nanoseconds: 0), wall: WallTime(milliseconds: 0)),
      into: &effects)
    return tracker.state
  }

  @Test func `a Node that a store restore removed is registered again, but a deleted one is not`() {
    #expect(state(from: .unregistered, listing: "/network/nodes/n10") == .unregistered)
    #expect(state(from: .unregistered, listing: "/network/nodes/n1") == .registered)
    #expect(state(from: .registered) == .unregistered)
    #expect(state(from: .deleted) == .deleted)
    #expect(state(from: .deleted, listing: "/network/nodes/n1") == .registered)
  }
}
