/// The writes that a member has proposed itself. At most one per topic is pending.
struct SystemProposals {
  enum WriteKind: Int {
    case attributes
    case roles
    case alarm
    case compaction
    case replacement
  }

  private var numbers: [UInt64?] = [nil, nil, nil, nil, nil]
  var ticksWithoutRoles = 0

  mutating func record(_ topic: WriteKind, number: UInt64) {
    numbers[topic.rawValue] = number
  }

  func isPending(_ topic: WriteKind, _ pending: PendingWrites) -> Bool {
    numbers[topic.rawValue].map { pending.contains($0) } ?? false
  }
}
