import Base

/// Time sharing decides whose costly work the server does next, and how much of it in one turn of
/// its loop.
///
/// The server has one thread, so seats alone protect nobody: fifty lists in one turn keep a health
/// check waiting for all of them. Lists and large bodies are therefore worked on in slices, about
/// one in a turn, and everything else is served between two slices. The priority levels get slices
/// in proportion to their shares, the flows of a level in turn, and the requests of a flow in turn.
struct TimeSharing: Sendable {
  /// One slice costs this much, and a turn has room for one.
  static let sliceCost = 128
  /// The exempt level has no shares, and must still leave time to the others.
  static let exemptWeight = 100

  /// A claim says whose share a piece of work uses.
  struct Claim: Hashable, Sendable {
    let level: String
    /// The weight is at least 1.
    let weight: Int
    let flow: UInt64
  }

  private struct Level: Sendable {
    /// The level's next piece of work begins at this virtual time (start-time fair queueing).
    var start: Double
    var order = Deque<UInt64>()
    var flows: [UInt64: Deque<RequestID>] = [:]
  }

  private var levels: [String: Level] = [:]
  /// The piece of work that was taken last began at this virtual time.
  private var virtualTime = 0.0
  private var waitingCount = 0
  private var spent = 0

  /// Work waits for a later turn.
  var isDue: Bool { waitingCount > 0 }

  /// Work may be done at once, since nothing waits and the turn has room.
  var isFree: Bool { waitingCount == 0 && spent < Self.sliceCost }

  mutating func beginIteration() {
    spent = 0
    // Only those who compete owe each other anything.
    if waitingCount == 0, !levels.isEmpty { (levels, virtualTime) = ([:], 0) }
  }

  mutating func add(_ id: RequestID, _ claim: Claim) {
    var level = levels.removeValue(forKey: claim.level) ?? Level(start: virtualTime)
    level.start = max(level.start, virtualTime)
    if level.flows[claim.flow] == nil { level.order.append(claim.flow) }
    level.flows[claim.flow, default: Deque()].append(id)
    levels[claim.level] = level
    waitingCount += 1
  }

  /// Returns the request whose work is next, or nil if none waits or the turn is used up.
  mutating func next() -> RequestID? {
    guard waitingCount > 0, spent < Self.sliceCost else { return nil }
    let starts = levels.compactMap { $1.order.isEmpty ? nil : ($1.start, $0) }
    guard let (start, name) = starts.min(by: <), var level = levels.removeValue(forKey: name),
      let flow = level.order.popFirst(), let id = level.flows[flow]?.popFirst()
    else { preconditionFailure("what is counted as waiting is in a flow") }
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

  /// Books work that has been done.
  mutating func charge(_ cost: Int, to claim: Claim) {
    spent += cost
    levels[claim.level]?.start += Double(cost) / Double(claim.weight)
  }
}
