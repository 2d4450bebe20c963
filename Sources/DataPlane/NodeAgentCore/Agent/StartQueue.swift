import Base

/// Lets new pods begin a few at a time, in the order of their arrival.
///
/// A start keeps a processor busy. Pods that shared the processors would all be ready when the last
/// one is; taken in turns, half of them are ready in half of that time.
struct StartQueue: Sendable {
  private let turnsMax: Int
  private var waiting: [String] = []
  /// The time at which each turn ends at the latest.
  private var turns: [String: Instant] = [:]

  /// A start that takes longer is waiting for something, such as a CNI plugin.
  static let turnLimit = Duration.milliseconds(250)

  init(turnsMax: Int) {
    self.turnsMax = turnsMax
  }

  /// The time at which `advance` lets another pod begin, unless a turn ends before.
  var nextDue: Instant? { waiting.isEmpty ? nil : turns.values.min() }

  func holdsBack(_ uid: String) -> Bool { waiting.contains(uid) }

  mutating func join(_ uid: String, now: Instant) {
    guard turns[uid] == nil, !holdsBack(uid) else { return }
    if waiting.isEmpty, turns.count < turnsMax {
      turns[uid] = now + Self.turnLimit
    } else {
      waiting.append(uid)
    }
  }

  /// Ends a pod's turn, or its wait.
  mutating func leave(_ uid: String) {
    if turns.removeValue(forKey: uid) == nil { waiting.removeAll { $0 == uid } }
  }

  /// Ends the turns that are overdue, and answers the next pod if its turn has come.
  mutating func advance(now: Instant) -> String? {
    guard let next = waiting.first else { return nil }
    turns = turns.filter { $0.value > now }
    guard turns.count < turnsMax else { return nil }
    waiting.removeFirst()
    turns[next] = now + Self.turnLimit
    return next
  }
}
