import Base
import EtcdAPI
import NetworkModel
import NodeNetworkCore
import Objects
import Testing

@Suite struct `The watcher of the network keys in the store` {
  private var follower = NetworkRecordWatcher(entropy: 1)
  private var now = Instant(nanoseconds: 0)

  init() { _ = step(.start) }

  private func node(_ name: String, _ zone: String) -> NetworkChange {
    .node(name, NodeRecord(zone: zone))
  }

  private func stored(_ record: NetworkChange, at revision: Int64 = 1) -> KeyValue {
    KeyValue(key: record.key.bytes, modRevision: revision, value: record.value ?? "")
  }

  private mutating func step(_ event: NetworkRecordWatcher.Event) -> [NetworkRecordWatcher.Effect] {
    var effects: [NetworkRecordWatcher.Effect] = []
    follower.step(
      [event], at: ClockReading(instant: now, wall: .init(milliseconds: 0)), into: &effects)
    return effects
  }

  private mutating func batch(after event: StoreEvent) -> NetworkChangeBatch? {
    if case .deliver(let batch) = step(.store(event)).last { batch } else { nil }
  }

  private mutating func list(_ values: [KeyValue], at revision: Int64) -> NetworkChangeBatch? {
    let page = RangeResponse(header: ResponseHeader(revision: revision), kvs: values)
    return batch(after: .completed(StoreCallID(1), .range(page)))
  }

  private mutating func watch(_ value: KeyValue, deleted: Bool = false) -> NetworkChangeBatch? {
    let event = EtcdAPI.Event(type: deleted ? .delete : .put, kv: value)
    return batch(after: .delivered(StoreWatchID(2), .events(revision: value.modRevision, [event])))
  }

  @Test mutating func `a relist is delivered as the equivalent changes`() {
    let first = [node("kept", "a"), node("moved", "a")]
    #expect(list(first.map { stored($0) }, at: 5) == NetworkChangeBatch(first, revision: 5))
    #expect(watch(stored(node("brief", "a"), at: 6))?.changes == [node("brief", "a")])
    #expect(batch(after: .delivered(StoreWatchID(2), .compacted(oldest: 8))) == nil)
    let second = [node("kept", "a"), node("moved", "b"), node("new", "a")]
    let changes = list(second.map { stored($0) }, at: 9)?.changes
    #expect(changes == [.node("brief", nil), node("moved", "b"), node("new", "a")])
  }

  @Test
  mutating func `changes need an acknowledgement only while a pod's connections are being drained`()
  {
    func drain(at revision: Int64) -> KeyValue {
      KeyValue(key: "/network/drains/1", modRevision: revision)
    }
    #expect(list([drain(at: 2)], at: 5)?.wantsAcknowledgement == true)
    #expect(watch(drain(at: 6), deleted: true) == nil)
    #expect(watch(drain(at: 7)) == NetworkChangeBatch([], revision: 7, wantsAcknowledgement: true))
  }

  @Test mutating func `the watch continues after a failed list and after an invalid record`() {
    guard case .wake(let due) = step(.store(.completed(StoreCallID(1), .unknown))).last else {
      Issue.record("it does not plan another list")
      return
    }
    now = due
    _ = step(.tick)
    #expect(list([], at: 5) == NetworkChangeBatch([], revision: 5))
    let broken = KeyValue(key: "/network/nodes/n1", modRevision: 6, value: "?")
    #expect(watch(broken)?.changes == [.node("n1", nil)])
  }
}
