import Base
import Objects
import Testing

@testable import APIServerCore

@Suite final class `Collecting usage from node agents` {
  private var collector = UsageCollector()
  private var fetches: [String] = []
  /// The nodes in each response.
  private var responses: [RequestID: [String]] = [:]
  private var disconnected: [String] = []
  private var wakeAt: Instant?

  private static let measured = UsageCollector.NodeFetchResult.measured(
    NodeUsage(
      window: UsageWindow(end: WallTime(milliseconds: 0), length: .zero), total: .zero, pods: []))

  private func step(at second: Int, _ events: UsageCollector.Event...) {
    var effects: [UsageCollector.Effect] = []
    let now = Instant(nanoseconds: 0) + .seconds(second)
    collector.step(
      events, at: ClockReading(instant: now, wall: WallTime(milliseconds: 0)), into: &effects)
    (fetches, responses, wakeAt) = ([], [:], nil)
    for effect in effects {
      switch effect {
      case .fetch(let agent): fetches.append(agent.node)
      case .respond(let id, let usage): responses[id] = usage.keys.sorted()
      case .disconnect(let node): disconnected.append(node)
      case .wake(let due): wakeAt = due
      }
    }
  }

  private func request(_ id: UInt64, _ nodes: [String]) -> UsageCollector.Event {
    .requested(
      RequestID(id),
      nodes.map { NodeAgentRequest(node: $0, address: "", port: 1, method: "GET", target: "") })
  }

  @Test func `concurrent requests share one query per agent, and idle connections are closed`() {
    step(at: 0, request(1, ["a", "b"]), request(2, ["a"]), request(3, []))
    #expect(fetches == ["a", "b"] && responses == [RequestID(3): []])
    step(at: 0, .fetched(node: "a", Self.measured), request(4, ["a"]))
    #expect(fetches.isEmpty && responses == [RequestID(2): ["a"], RequestID(4): ["a"]])
    step(at: 1, .fetched(node: "b", .failed), request(5, ["a"]))
    #expect(fetches == ["a"] && responses == [RequestID(1): ["a"]])
    step(at: 1, .fetched(node: "a", .failed))
    #expect(responses == [RequestID(5): []] && wakeAt != nil)
    step(at: 120, .tick)
    #expect(wakeAt == nil && disconnected == ["a", "b"])
  }

  @Test func `requests do not wait for an agent that has timed out until it responds again`() {
    step(at: 0, request(1, ["a"]))
    step(at: 2, request(4, ["a"]))
    #expect(fetches.isEmpty && responses == [RequestID(1): [], RequestID(4): []])
    step(at: 10, .fetched(node: "a", .timedOut))
    step(at: 15, request(2, ["a"]))
    #expect(fetches == ["a"] && responses == [RequestID(2): []])
    step(at: 15, .fetched(node: "a", Self.measured), request(3, ["a"]))
    #expect(responses == [RequestID(3): ["a"]])
  }

  @Test func `an agent's previous result is used if its current response is late`() {
    step(at: 0, request(1, ["a"]))
    step(at: 2, .tick)
    step(at: 4, .fetched(node: "a", Self.measured))
    step(at: 15, request(2, ["a"]))
    step(at: 17, .tick)
    #expect(responses == [RequestID(2): ["a"]])
  }

  @Test func `at most 32 agents are queried at a time, with partial results after five seconds`() {
    step(at: 0, request(1, (0..<1000).map { "n\($0)" }))
    #expect(fetches.count == 32 && wakeAt == Instant(nanoseconds: 2_000_000_000))
    for second in 1...4 {
      step(at: second, .fetched(node: "n\(second)", Self.measured))
      #expect(fetches == ["n\(31 + second)"] && responses.isEmpty)
    }
    step(at: 5, .tick)
    #expect(responses == [RequestID(1): ["n1", "n2", "n3", "n4"]])
  }
}
