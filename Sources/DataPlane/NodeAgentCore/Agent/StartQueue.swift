import Base

/// Lets new pods begin a few at a time, in the order of their arrival.
///
/// A start keeps a processor busy. Pods that shared the processors would all be ready when the last
/// one is; taken in turns, half of them are ready in half of that time.
struct StartQueue: Sendable {
  private let slotsMax: Int
  private var waiting: [String] = []
  /// The time at which each turn ends at the latest.
  private var slots: [String: Instant] = [:]

  /// A start that takes longer is waiting for something, such as a CNI plugin.
  static let slotTimeout = Duration.milliseconds(250)

  init(slotsMax: Int) {
    self.slotsMax = slotsMax
  }

  /// The time at which `advance` lets another pod begin, unless a turn ends before.
  var nextDue: Instant? { waiting.isEmpty ? nil : slots.values.min() }

  func isWaiting(_ uid: String) -> Bool { waiting.contains(uid) }

  mutating func add(_ uid: String, now: Instant) {
    guard slots[uid] == nil, !isWaiting(uid) else { return }
    if waiting.isEmpty, slots.count < slotsMax {
      slots[uid] = now + Self.slotTimeout
    } else {
      waiting.append(uid)
    }
  }

  /// Ends a pod's turn, or its wait.
  mutating func remove(_ uid: String) {
    if slots.removeValue(forKey: uid) == nil { waiting.removeAll { $0 == uid } }
  }

  /// Ends the turns that are overdue, and answers the next pod if its turn has come.
  mutating func advance(now: Instant) -> String? {
    guard let next = waiting.first else { return nil }
    slots = slots.filter { $0.value > now }
    guard slots.count < slotsMax else { return nil }
    waiting.removeFirst()
    slots[next] = now + Self.slotTimeout
    return next
  }
}
