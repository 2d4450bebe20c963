import Base
import Objects
import Testing

@testable import APIServerCore

@Suite final class `A survey of the agents` {
  private var survey = UsageSurvey()
  private var fetches: [String] = []
  /// The nodes in each answer.
  private var answers: [RequestID: [String]] = [:]
  private var hungUp: [String] = []
  private var wakeAt: Instant?

  private static let measured = UsageSurvey.Outcome.measured(
    NodeUsage(
      window: UsageWindow(end: WallTime(milliseconds: 0), length: .zero), total: .zero, pods: []))

  private func step(at second: Int, _ events: UsageSurvey.Event...) {
    var effects: [UsageSurvey.Effect] = []
    let now = Instant(nanoseconds: 0) + .seconds(second)
    survey.step(events, at: Moment(instant: now, wall: WallTime(milliseconds: 0)), into: &effects)
    (fetches, answers, wakeAt) = ([], [:], nil)
    for effect in effects {
      switch effect {
      case .fetch(let agent): fetches.append(agent.node)
      case .answer(let id, let usage): answers[id] = usage.keys.sorted()
      case .hangUp(let node): hungUp.append(node)
      case .wake(let due): wakeAt = due
      }
    }
  }

  private func want(_ id: UInt64, _ nodes: [String]) -> UsageSurvey.Event {
    .wanted(
      RequestID(id),
      nodes.map { AgentRequest(node: $0, address: "", port: 1, method: "GET", target: "") })
  }

  @Test func `asks each once for all who wait, and comes to rest`() {
    step(at: 0, want(1, ["a", "b"]), want(2, ["a"]), want(3, []))
    #expect(fetches == ["a", "b"] && answers == [RequestID(3): []])
    step(at: 0, .fetched(node: "a", Self.measured), want(4, ["a"]))
    #expect(fetches.isEmpty && answers == [RequestID(2): ["a"], RequestID(4): ["a"]])
    step(at: 1, .fetched(node: "b", .failed), want(5, ["a"]))
    #expect(fetches == ["a"] && answers == [RequestID(1): ["a"]])
    step(at: 1, .fetched(node: "a", .failed))
    #expect(answers == [RequestID(5): []] && wakeAt != nil)
    step(at: 120, .tick)
    #expect(wakeAt == nil && hungUp == ["a", "b"])
  }

  @Test func `waits for a silent one only once, and takes it back when it answers`() {
    step(at: 0, want(1, ["a"]))
    step(at: 2, want(4, ["a"]))
    #expect(fetches.isEmpty && answers == [RequestID(1): [], RequestID(4): []])
    step(at: 10, .fetched(node: "a", .timedOut))
    step(at: 15, want(2, ["a"]))
    #expect(fetches == ["a"] && answers == [RequestID(2): []])
    step(at: 15, .fetched(node: "a", Self.measured), want(3, ["a"]))
    #expect(answers == [RequestID(3): ["a"]])
  }

  @Test func `tells a slow one by its last answer`() {
    step(at: 0, want(1, ["a"]))
    step(at: 2, .tick)
    step(at: 4, .fetched(node: "a", Self.measured))
    step(at: 15, want(2, ["a"]))
    step(at: 17, .tick)
    #expect(answers == [RequestID(2): ["a"]])
  }

  @Test func `asks 32 at once, and answers after five seconds with what it has`() {
    step(at: 0, want(1, (0..<1000).map { "n\($0)" }))
    #expect(fetches.count == 32 && wakeAt == Instant(nanoseconds: 2_000_000_000))
    for second in 1...4 {
      step(at: second, .fetched(node: "n\(second)", Self.measured))
      #expect(fetches == ["n\(31 + second)"] && answers.isEmpty)
    }
    step(at: 5, .tick)
    #expect(answers == [RequestID(1): ["n1", "n2", "n3", "n4"]])
  }
}
