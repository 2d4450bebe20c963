public import Base
public import Objects

/// Decides which agents are asked for their usage, and when a request has waited long enough.
///
///     wanted --> queue --> fetch (64 at once) --> fetched --> answer
///
/// Requests share what is under way and what has just come. An agent that let its time run out is
/// asked again, but nobody waits for it until it has answered once.
public struct UsageSurvey: Core, Sendable {
  public enum Event: CoreEvent, Sendable {
    /// Answered exactly once.
    case wanted(RequestID, [AgentRequest])
    case fetched(node: String, Outcome)
    case tick
  }

  public enum Effect: Hashable, Sendable {
    /// Answered by `fetched`, within `fetchTimeout`.
    case fetch(AgentRequest)
    /// The usage by node, without the nodes that told none.
    case answer(RequestID, [String: NodeUsage])
    case wake(at: Instant)
  }

  public enum Outcome: Hashable, Sendable {
    case measured(NodeUsage)
    case failed
    case timedOut
  }

  private struct Waiter {
    let id: RequestID
    let deadline: Instant
    var awaited: Set<String> = []
    var usage: [String: NodeUsage] = [:]
  }

  public static let fetchTimeout = Duration.seconds(2)
  static let fetchesMax = 64
  /// After this time a request is answered with as much as has come.
  static let waitMax = Duration.seconds(5)
  /// An outcome answers further requests for this long.
  static let freshness = Duration.seconds(1)
  /// An outcome is kept at least this long, and at most twice as long.
  static let retention = Duration.seconds(60)

  private var outcomes: [String: (outcome: Outcome, at: Instant)] = [:]
  private var queue = Deque<AgentRequest>()
  /// The nodes that are in the queue or being fetched.
  private var pending: Set<String> = []
  /// In the order of their deadlines.
  private var waiters: [Waiter] = []
  private var sweepDue: Instant?

  public init() {}

  public mutating func step(_ events: [Event], at moment: Moment, into effects: inout [Effect]) {
    let now = moment.instant
    for event in events {
      switch event {
      case .wanted(let id, let agents): begin(id, agents, now: now)
      case .fetched(let node, let outcome): take(outcome, of: node, now: now)
      case .tick: break
      }
    }
    while pending.count - queue.count < Self.fetchesMax, let agent = queue.popFirst() {
      effects.append(.fetch(agent))
    }
    func isDone(_ waiter: Waiter) -> Bool { waiter.awaited.isEmpty || waiter.deadline <= now }
    effects += waiters.filter(isDone).map { .answer($0.id, $0.usage) }
    waiters.removeAll(where: isDone)
    sweep(now: now)
    if let due = waiters.first?.deadline ?? sweepDue { effects.append(.wake(at: due)) }
  }

  private mutating func begin(_ id: RequestID, _ agents: [AgentRequest], now: Instant) {
    var waiter = Waiter(id: id, deadline: now + Self.waitMax)
    var silent: [(agent: AgentRequest, asked: Instant)] = []
    for agent in agents {
      let known = outcomes[agent.node]
      // A node whose turn does not come in time is better told by its last answer than not at all.
      if case .measured(let usage)? = known?.outcome { waiter.usage[agent.node] = usage }
      if let known, now - known.at < Self.freshness { continue }
      if let known, known.outcome == .timedOut {
        silent.append((agent, known.at))
      } else {
        waiter.awaited.insert(agent.node)
        enqueue(agent)
      }
    }
    // Silent agents hold a place for long, so they come last and take turns.
    silent.sort { $0.asked < $1.asked }
    for (agent, _) in silent.prefix(Self.fetchesMax / 2) { enqueue(agent) }
    waiters.append(waiter)
  }

  private mutating func enqueue(_ agent: AgentRequest) {
    if pending.insert(agent.node).inserted { queue.append(agent) }
  }

  private mutating func take(_ outcome: Outcome, of node: String, now: Instant) {
    pending.remove(node)
    outcomes[node] = (outcome, now)
    let usage: NodeUsage? = if case .measured(let usage) = outcome { usage } else { nil }
    for index in waiters.indices where waiters[index].awaited.remove(node) != nil {
      waiters[index].usage[node] = usage
    }
  }

  private mutating func sweep(now: Instant) {
    if let sweepDue, now < sweepDue { return }
    outcomes = outcomes.filter { now - $0.value.at < Self.retention }
    sweepDue = outcomes.isEmpty ? nil : now + Self.retention
  }
}
