import Base
import JSON
import Objects

/// A number of seats, with queues for the requests that find none free
/// (flowcontrol.apiserver.k8s.io/v1 PriorityLevelConfiguration).
///
/// Each flow is assigned a random subset of the queues (its hand), and its requests join the
/// shortest one. Queues are served round-robin. So a flow that fills its queues leaves a free queue
/// for nearly every other flow (shuffle sharding, KEP-1040).
struct PriorityLevel: Sendable {
  var settings: Settings
  /// The level's own seats, including those that it has lent.
  var nominalSeats = 0
  var usedSeats = 0
  /// The non-empty queues.
  private var queues: [Int: [RequestID]] = [:]
  /// The queues are served in this order.
  private var order = Deque<Int>()

  struct Settings: Equatable, Sendable {
    /// An exempt level has a seat for every request.
    var isExempt = false
    var shares = 30
    var lendablePercent = 0
    /// The borrowing limit as a percentage. If it is nil, the level may borrow all seats that other
    /// levels lend.
    var borrowingPercentMax: Int?
    /// A level without queues rejects a request that finds no seat.
    var queueCount = 0
    var handSize = 1
    var queueLengthMax = 0

    init(_ spec: FlowcontrolV1.PriorityLevelConfigurationSpec) {
      func clampedInteger(_ value: Int64?, atMost limit: Int) -> Int? {
        value.map { min(max(Int($0), 0), limit) }
      }
      func count(_ value: Int64, default: Int, atMost limit: Int) -> Int {
        value == 0 ? `default` : min(max(Int(value), 1), limit)
      }
      isExempt = spec.type == "Exempt"
      // An exempt level has a subset of the fields of a limited one.
      let bounds = (isExempt ? spec.exempt.map { .init($0.json) } : spec.limited) ?? .empty
      shares =
        clampedInteger(bounds.nominalConcurrencyShares, atMost: 1_000_000) ?? (isExempt ? 0 : 30)
      lendablePercent = clampedInteger(bounds.lendablePercent, atMost: 100) ?? 0
      borrowingPercentMax = clampedInteger(bounds.borrowingLimitPercent, atMost: 1_000_000)
      guard bounds.limitResponse.type == "Queue" else { return }
      let queuing = bounds.limitResponse.queuing ?? .empty
      queueCount = count(queuing.queues, default: 64, atMost: 10_000_000)
      handSize = min(queueCount, count(queuing.handSize, default: 8, atMost: 64))
      queueLengthMax = count(queuing.queueLengthLimit, default: 50, atMost: 10_000)
    }
  }

  init(_ settings: Settings) {
    self.settings = settings
  }

  var hasWaiting: Bool { !queues.isEmpty }
  var hasOwnSeat: Bool { settings.isExempt || usedSeats < nominalSeats }

  /// The number of seats that other levels may borrow now. It is negative while this level borrows.
  var spareSeats: Int {
    let free = nominalSeats - usedSeats
    return min(settings.isExempt ? max(0, free) : free, seatsForPercent(settings.lendablePercent))
  }

  var mayBorrow: Bool {
    settings.borrowingPercentMax.map { usedSeats < nominalSeats + seatsForPercent($0) } ?? true
  }

  private func seatsForPercent(_ percent: Int) -> Int { (nominalSeats * percent + 50) / 100 }

  /// Returns the queue that the request joined, or nil if all of the flow's queues are full.
  mutating func enqueue(_ id: RequestID, of flow: UInt64) -> Int? {
    var random = PRNG(seed: flow)
    var hand: [Int] = []
    while hand.count < settings.handSize {
      let candidate = random.randomBelow(settings.queueCount)
      if !hand.contains(candidate) { hand.append(candidate) }
    }
    func queueLength(_ queue: Int) -> Int { queues[queue]?.count ?? 0 }
    guard let shortest = hand.min(by: { queueLength($0) < queueLength($1) }),
      queueLength(shortest) < settings.queueLengthMax
    else { return nil }
    if queueLength(shortest) == 0 { order.append(shortest) }
    queues[shortest, default: []].append(id)
    return shortest
  }

  mutating func dequeue() -> RequestID? {
    guard let queue = order.popFirst(), let id = queues[queue]?.removeFirst() else { return nil }
    if queues[queue]?.isEmpty == true { queues[queue] = nil } else { order.append(queue) }
    return id
  }

  mutating func remove(_ id: RequestID, from queue: Int) {
    queues[queue]?.removeAll { $0 == id }
    guard queues[queue]?.isEmpty == true else { return }
    queues[queue] = nil
    for _ in 0..<order.count {
      if let other = order.popFirst(), other != queue { order.append(other) }
    }
  }
}
