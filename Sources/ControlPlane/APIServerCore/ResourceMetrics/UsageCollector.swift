public import Base
public import Objects

/// Collects resource usage from node agents: decides which agents to query and how long a request
/// waits.
///
///     requested --> queue --> fetch (32 at a time) --> fetched --> respond
///
/// Requests share in-flight fetches and recent results. A fetch continues after its request times
/// out, so that a slow response still serves the next request. No request waits for an agent that
/// is known to be unresponsive.
public struct UsageCollector: Core, Sendable {
  public enum Event: CoreEvent, Sendable {
    /// A request for usage. It results in exactly one `respond` effect.
    case requested(RequestID, [NodeAgentRequest])
    case fetched(node: String, NodeFetchResult)
    case tick
  }

  public enum Effect: Hashable, Sendable {
    /// Queries an agent. The caller must send exactly one `fetched` event.
    case fetch(NodeAgentRequest)
    /// The usage by node, without the nodes that reported none.
    case respond(RequestID, [String: NodeUsage])
    /// Closes the connection to a node that has not been queried recently.
    case disconnect(node: String)
    case wake(at: Instant)
  }

  public enum NodeFetchResult: Hashable, Sendable {
    case measured(NodeUsage)
    case failed
    case timedOut
  }

  private struct PendingUsageRequest {
    let id: RequestID
    let arrived: Instant
    /// The time at which an agent that this request waits for last responded.
    var lastProgress: Instant
    var awaited: Set<String> = []
    var usage: [String: NodeUsage] = [:]

    var deadline: Instant { min(arrived + waitMax, lastProgress + idleTimeout) }
  }

  private static let fetchesMax = 32
  /// A request gets its partial results after this long without progress.
  private static let idleTimeout = Duration.seconds(2)
  private static let waitMax = Duration.seconds(5)
  /// How long a result is reused for further requests.
  private static let freshness = Duration.seconds(1)
  /// A result is retained for at least this long, and at most twice as long.
  private static let retention = Duration.seconds(30)

  private var outcomes: [String: (outcome: NodeFetchResult, at: Instant)] = [:]
  private var queue = Deque<NodeAgentRequest>()
  /// The nodes that are in the queue or being fetched.
  private var pending: Set<String> = []
  /// The start time of each in-flight fetch.
  private var fetches: [String: Instant] = [:]
  private var waiters: [PendingUsageRequest] = []
  private var sweepDue: Instant?

  public init() {}

  public mutating func step(
    _ events: [Event], at moment: ClockReading, into effects: inout [Effect]
  ) {
    let now = moment.instant
    for event in events {
      switch event {
      case .requested(let id, let agents): addWaiter(id, agents, now: now)
      case .fetched(let node, let outcome): record(outcome, of: node, now: now)
      case .tick: break
      }
    }
    while fetches.count < Self.fetchesMax, let agent = queue.popFirst() {
      fetches[agent.node] = now
      effects.append(.fetch(agent))
    }
    func isDone(_ waiter: PendingUsageRequest) -> Bool {
      waiter.awaited.isEmpty || waiter.deadline <= now
    }
    effects += waiters.filter(isDone).map { .respond($0.id, $0.usage) }
    waiters.removeAll(where: isDone)
    removeExpired(now: now, into: &effects)
    if let due = waiters.map(\.deadline).min() ?? sweepDue { effects.append(.wake(at: due)) }
  }

  private mutating func addWaiter(_ id: RequestID, _ agents: [NodeAgentRequest], now: Instant) {
    var waiter = PendingUsageRequest(id: id, arrived: now, lastProgress: now)
    var unresponsive: [(agent: NodeAgentRequest, asked: Instant)] = []
    for agent in agents {
      let known = outcomes[agent.node]
      // If the node does not respond in time, its previous result is better than none.
      if case .measured(let usage)? = known?.outcome { waiter.usage[agent.node] = usage }
      if let known, now - known.at < Self.freshness { continue }
      if let started = fetches[agent.node], now - started >= Self.idleTimeout { continue }
      if let known, known.outcome == .timedOut {
        unresponsive.append((agent, known.at))
      } else {
        waiter.awaited.insert(agent.node)
        enqueue(agent)
      }
    }
    // Unresponsive agents hold a fetch slot for a long time, so they may use only half of the
    // slots. The least recently tried agent goes first.
    unresponsive.sort { $0.asked < $1.asked }
    let slotsInUse = pending.count { outcomes[$0]?.outcome == .timedOut }
    for (agent, _) in unresponsive.prefix(max(0, Self.fetchesMax / 2 - slotsInUse)) {
      enqueue(agent)
    }
    waiters.append(waiter)
  }

  private mutating func enqueue(_ agent: NodeAgentRequest) {
    if pending.insert(agent.node).inserted { queue.append(agent) }
  }

  private mutating func record(_ outcome: NodeFetchResult, of node: String, now: Instant) {
    pending.remove(node)
    fetches[node] = nil
    outcomes[node] = (outcome, now)
    let usage: NodeUsage? = if case .measured(let usage) = outcome { usage } else { nil }
    for index in waiters.indices where waiters[index].awaited.remove(node) != nil {
      waiters[index].usage[node] = usage
      waiters[index].lastProgress = now
    }
  }

  private mutating func removeExpired(now: Instant, into effects: inout [Effect]) {
    if let sweepDue, now < sweepDue { return }
    for node in outcomes.filter({ now - $0.value.at >= Self.retention }).keys.sorted() {
      outcomes[node] = nil
      if !pending.contains(node) { effects.append(.disconnect(node: node)) }
    }
    sweepDue = outcomes.isEmpty ? nil : now + Self.retention
  }
}
