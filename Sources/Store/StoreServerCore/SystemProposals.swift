/// The writes that a member proposes without a client request. At most one per kind is pending.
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

  mutating func recordProposal(_ kind: WriteKind, number: UInt64) {
    numbers[kind.rawValue] = number
  }

  func isPending(_ kind: WriteKind, _ pending: PendingWrites) -> Bool {
    numbers[kind.rawValue].map { pending.contains($0) } ?? false
  }
}
