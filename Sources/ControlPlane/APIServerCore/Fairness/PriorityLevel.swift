import Base
import JSON

/// A priority level has a number of seats, and queues for the requests that find none
/// (flowcontrol.apiserver.k8s.io/v1 PriorityLevelConfiguration).
///
/// Each flow is dealt a hand of the queues, and its requests join the shortest of them. The queues
/// are served in turn. So a flow that floods its hand leaves nearly every other flow a free queue
/// (shuffle sharding, KEP-1040).
struct PriorityLevel: Sendable {
  var settings: Settings
  /// These seats are the level's own, whatever it has lent.
  var nominalSeats = 0
  var usedSeats = 0
  /// Only queues that hold a request are here.
  private var queues: [Int: [RequestID]] = [:]
  /// The queues are served in this order.
  private var order = Deque<Int>()

  /// The terms are what the level's object says.
  struct Settings: Equatable, Sendable {
    /// An exempt level has a seat for every request.
    var isExempt = false
    var shares = 30
    var lendablePercent = 0
    /// A level without this limit may borrow whatever others lend.
    var borrowingPercentMax: Int?
    /// A level without queues refuses a request that finds no seat.
    var queueCount = 0
    var handSize = 1
    var queueLengthMax = 0

    init(_ spec: JSONValue?) {
      func number(_ value: JSONValue?, _ range: ClosedRange<Int>) -> Int? {
        value?.int64.map { min(max(Int($0), range.lowerBound), range.upperBound) }
      }
      isExempt = spec?["type"] == "Exempt"
      let bounds = spec?[isExempt ? "exempt" : "limited"]
      shares = number(bounds?["nominalConcurrencyShares"], 0...1_000_000) ?? (isExempt ? 0 : 30)
      lendablePercent = number(bounds?["lendablePercent"], 0...100) ?? 0
      borrowingPercentMax = number(bounds?["borrowingLimitPercent"], 0...1_000_000)
      guard let response = bounds?["limitResponse"], response["type"] == "Queue" else { return }
      let queuing = response["queuing"]
      queueCount = number(queuing?["queues"], 1...10_000_000) ?? 64
      handSize = min(queueCount, number(queuing?["handSize"], 1...64) ?? 8)
      queueLengthMax = number(queuing?["queueLengthLimit"], 1...10_000) ?? 50
    }
  }

  init(_ settings: Settings) {
    self.settings = settings
  }

  var hasWaiting: Bool { !queues.isEmpty }
  var hasOwnSeat: Bool { settings.isExempt || usedSeats < nominalSeats }

  /// Others may have so many of the level's seats now. It is negative for a level that borrows.
  var spareSeats: Int {
    let free = nominalSeats - usedSeats
    return min(settings.isExempt ? max(0, free) : free, percent(settings.lendablePercent))
  }

  var mayBorrow: Bool {
    settings.borrowingPercentMax.map { usedSeats < nominalSeats + percent($0) } ?? true
  }

  private func percent(_ percent: Int) -> Int { (nominalSeats * percent + 50) / 100 }

  /// Returns the queue that the request has joined, or nil if all of the flow's hand are full.
  mutating func enqueue(_ id: RequestID, of flow: UInt64) -> Int? {
    var random = PRNG(seed: flow)
    var hand: [Int] = []
    while hand.count < settings.handSize {
      let candidate = random.below(settings.queueCount)
      if !hand.contains(candidate) { hand.append(candidate) }
    }
    func length(_ queue: Int) -> Int { queues[queue]?.count ?? 0 }
    guard let shortest = hand.min(by: { length($0) < length($1) }),
      length(shortest) < settings.queueLengthMax
    else { return nil }
    if length(shortest) == 0 { order.append(shortest) }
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
