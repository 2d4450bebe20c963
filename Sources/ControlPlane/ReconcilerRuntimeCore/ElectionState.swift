import Base
import Informers

/// The state of one reconciler in its leader election.
///
///     waiting --lease--> campaigning --Txn--> standby --oldest--> reading --read--> catchingUp
///        ^                    ^                  ^ key deleted: campaign again       informers |
///        |                    |                  |                                             v
///        +-- lease lost       +---deleted--- resigning <--outcome unknown---------------- active
enum ElectionState: Equatable, Sendable {
  /// Waiting for a lease (`until` is nil), or backing off after a failure.
  case waiting(until: Instant?)
  /// The Txn that creates the candidate's key is in flight.
  case campaigning
  /// The key was created at this revision. An older candidate is the leader, or the informer is
  /// behind.
  case standby(Int64)
  /// Elected, and fetching the store's current revision with a linearizable read.
  case reading(Int64, retryAt: Instant?)
  /// Elected, and waiting for the informers to reach the store's revision at the time of the
  /// election.
  case catchingUp(Int64, until: Int64)
  case active(Int64)
  /// The outcome of a write is unknown, so the key with this create revision is being deleted.
  case resigning(Int64, retryAt: Instant?)

  /// The create revision that each Txn's fence compares, or nil if writing is not allowed.
  var fence: Int64? {
    if case .active(let created) = self { created } else { nil }
  }

  /// Whether this replica believes that it is the leader.
  var isLeading: Bool {
    switch self {
    case .reading, .catchingUp, .active: true
    case .waiting, .campaigning, .standby, .resigning: false
    }
  }

  var nextDeadline: Instant? {
    switch self {
    case .waiting(let until): until
    case .reading(_, let retryAt), .resigning(_, let retryAt): retryAt
    case .campaigning, .standby, .catchingUp, .active: nil
    }
  }
}

extension ElectionKeys {
  init(_ reconciler: String) { self.init(prefix: Bytes("/election/\(reconciler)/")) }
}
