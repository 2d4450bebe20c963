import Base

/// Decides which expensive work the server does next, and how much of it in one loop iteration.
///
/// The server has one thread, so seats alone are not enough: fifty lists in one iteration would
/// delay a health check until all are done. So lists and large bodies are processed in slices,
/// about one per iteration, and all other requests are served in between. Priority levels get
/// slices in proportion to their shares. Flows in a level, and requests in a flow, are served
/// round-robin.
struct FairWorkScheduler: Sendable {
  /// The cost of one time slice, which is also the budget of one event loop iteration.
  static let timeSliceCost = 128
  /// The weight of the exempt level, which has no shares but must still leave time for the others.
  static let exemptWeight = 100

  struct FlowIdentity: Hashable, Sendable {
    let level: String
    /// The level's relative share of time slices, at least 1.
    let weight: Int
    let flow: UInt64
  }

  private struct PriorityLevelQueue: Sendable {
    /// The virtual start time of the level's next piece of work (start-time fair queueing).
    var start: Double
    var order = Deque<UInt64>()
    var flows: [UInt64: Deque<RequestID>] = [:]
  }

  private var levels: [String: PriorityLevelQueue] = [:]
  /// The virtual start time of the most recently dequeued work.
  private var virtualTime = 0.0
  private var waitingCount = 0
  private var spent = 0

  /// Whether work is waiting for a later iteration.
  var isDue: Bool { waitingCount > 0 }

  /// Whether work may run immediately: nothing is waiting and the iteration has budget left.
  var isFree: Bool { waitingCount == 0 && spent < Self.timeSliceCost }

  mutating func beginIteration() {
    spent = 0
    // Past usage matters only while requests compete.
    if waitingCount == 0, !levels.isEmpty { (levels, virtualTime) = ([:], 0) }
  }

  mutating func enqueue(_ id: RequestID, _ claim: FlowIdentity) {
    var level = levels.removeValue(forKey: claim.level) ?? PriorityLevelQueue(start: virtualTime)
    level.start = max(level.start, virtualTime)
    if level.flows[claim.flow] == nil { level.order.append(claim.flow) }
    level.flows[claim.flow, default: Deque()].append(id)
    levels[claim.level] = level
    waitingCount += 1
  }

  /// Returns the next request to work on, or nil if none is waiting or the iteration's budget is
  /// used.
  mutating func nextRequest() -> RequestID? {
    guard waitingCount > 0, spent < Self.timeSliceCost else { return nil }
    let starts = levels.compactMap { $1.order.isEmpty ? nil : ($1.start, $0) }
    guard let (start, name) = starts.min(by: <), var level = levels.removeValue(forKey: name),
      let flow = level.order.popFirst(), let id = level.flows[flow]?.popFirst()
    else { preconditionFailure("each waiting request is in a flow") }
    if level.flows[flow]?.isEmpty == true {
      level.flows[flow] = nil
    } else {
      level.order.append(flow)
    }
    levels[name] = level
    virtualTime = start
    waitingCount -= 1
    return id
  }

  mutating func chargeCost(_ cost: Int, to claim: FlowIdentity) {
    spent += cost
    levels[claim.level]?.start += Double(cost) / Double(claim.weight)
  }
}
