import Base
import EtcdAPI
import Testing

@testable import NodeAgentCore

@Suite struct `The queue of a node's status writes` {
  private let key: Bytes = "/nodes/n1/actual/pods/u1"
  private let now = Instant(nanoseconds: 1_000_000_000)

  private func stored(_ key: Bytes, _ value: Bytes, _ revision: Int64) -> KeyValue {
    KeyValue(key: key, createRevision: 1, modRevision: revision, version: 1, value: value)
  }

  private func next(_ queue: inout StatusReportQueue) throws -> StatusReportQueue.Write {
    let write = queue.startNextWrite(now: now)
    return try #require(write)
  }

  @Test func `a newer report replaces an older one, and an unchanged one is not written`() throws {
    var queue = StatusReportQueue()
    queue.setDesiredValue("1", at: key, by: now)
    queue.setDesiredValue("2", at: key, by: now)
    let write = try next(&queue)
    #expect(write == .init(key: key, value: "2", modRevision: 0))
    queue.handleWriteSuccess(write, revision: 7, now: now)
    #expect(queue.startNextWrite(now: now) == nil)
    queue.setDesiredValue("2", at: key, by: now)
    #expect(queue.startNextWrite(now: now) == nil && queue.nextDue == nil)
  }

  @Test func `a report that changes during its write is written again`() throws {
    var queue = StatusReportQueue()
    queue.setDesiredValue("1", at: key, by: now)
    let write = try next(&queue)
    queue.setDesiredValue("2", at: key, by: now)
    #expect(queue.startNextWrite(now: now) == nil)
    queue.handleWriteSuccess(write, revision: 7, now: now)
    #expect(queue.startNextWrite(now: now) == .init(key: key, value: "2", modRevision: 7))
  }

  @Test func `a report is written when it is due, or earlier if an urgent one replaces it`() {
    var queue = StatusReportQueue()
    let later = now + .seconds(1)
    queue.setDesiredValue("begins", at: key, by: later)
    #expect(queue.startNextWrite(now: now) == nil && queue.nextDue == later)
    queue.setDesiredValue("runs", at: key, by: now)
    #expect(queue.nextDue == now)
    #expect(queue.startNextWrite(now: now)?.value == "runs")
  }

  @Test func `after listing the store, unchanged statuses are skipped and stale keys are deleted`()
  {
    var queue = StatusReportQueue()
    queue.setDesiredValue("1", at: key, by: now)
    queue.setDesiredValue("n", at: "/nodes/n1/actual/node", by: now)
    queue.replaceStoredValues(
      [stored(key, "1", 4), stored("/nodes/n1/actual/pods/old", "x", 5)], now: now)
    #expect(
      queue.startNextWrite(now: now)
        == .init(key: "/nodes/n1/actual/node", value: "n", modRevision: 0))
    #expect(
      queue.startNextWrite(now: now)
        == .init(key: "/nodes/n1/actual/pods/old", value: nil, modRevision: 5))
    #expect(queue.startNextWrite(now: now) == nil)
  }

  /// Otherwise a write whose outcome is unknown could replace its successor.
  @Test func `a write after one with an unknown outcome is conditional on the last known revision`()
    throws
  {
    var queue = StatusReportQueue()
    queue.replaceStoredValues([stored(key, "0", 4)], now: now)
    queue.setDesiredValue("1", at: key, by: now)
    let lost = try next(&queue)
    queue.handleWriteFailure(lost, retryAt: now)
    queue.setDesiredValue("2", at: key, by: now)
    let second = try next(&queue)
    #expect(second == .init(key: key, value: "2", modRevision: 4))
    // The lost write had been applied after all.
    queue.handleWriteConflict(second, current: stored(key, "1", 9), now: now)
    #expect(queue.startNextWrite(now: now) == .init(key: key, value: "2", modRevision: 9))
  }

  /// Otherwise, if the pod is removed before the write is retried, the key that the lost write
  /// created would stay forever.
  @Test func `a key whose creation had an unknown outcome is still deleted from the store`() throws
  {
    var queue = StatusReportQueue()
    queue.replaceStoredValues([], now: now)
    queue.setDesiredValue("1", at: key, by: now)
    let lost = try next(&queue)
    queue.handleWriteFailure(lost, retryAt: now)
    queue.setDesiredValue(nil, at: key, by: now)
    let second = try next(&queue)
    #expect(second == .init(key: key, value: nil, modRevision: 0))
    queue.handleWriteConflict(second, current: stored(key, "1", 9), now: now)
    let third = try next(&queue)
    #expect(third == .init(key: key, value: nil, modRevision: 9))
    queue.handleWriteSuccess(third, revision: 10, now: now)
    #expect(queue.nextDue == nil)
  }

  @Test func `listing the store during a write does not lose the revision of that write`() throws {
    var queue = StatusReportQueue()
    queue.setDesiredValue("1", at: key, by: now)
    let write = try next(&queue)
    queue.replaceStoredValues([], now: now)
    queue.handleWriteSuccess(write, revision: 7, now: now)
    queue.setDesiredValue("2", at: key, by: now)
    #expect(queue.startNextWrite(now: now) == .init(key: key, value: "2", modRevision: 7))
  }
}
