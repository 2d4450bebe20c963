import Base
import Informers

/// One reconciler's stand in its election.
///
///     waiting --lease--> campaigning --Txn--> standing --oldest--> reading --read--> catchingUp
///        ^                    ^                  ^ key gone: campaign anew          informers |
///        |                    |                  |                                            v
///        +-- lease gone       +---deleted--- resigning <--outcome unknown--------------- acting
enum ElectionState: Equatable, Sendable {
  /// Without a lease (nil), or after a failure until then.
  case waiting(until: Instant?)
  /// The Txn that creates the candidate's key is under way.
  case campaigning
  /// The key was created at this revision; an older candidate leads, or the informer is behind.
  case standby(Int64)
  /// Leads; a linearizable read will tell how far the store is.
  case reading(Int64, retryAt: Instant?)
  /// Leads; the informers are not yet where the store was when it won.
  case catchingUp(Int64, until: Int64)
  case active(Int64)
  /// A write's outcome is unknown: the key of this creation is being deleted.
  case resigning(Int64, retryAt: Instant?)

  /// The create revision that the fence of a Txn compares; nil where nothing may be written.
  var fence: Int64? {
    if case .active(let created) = self { created } else { nil }
  }

  /// Whether it leads, as far as it knows.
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
  /// The election of a built-in reconciler.
  init(_ reconciler: String) { self.init(prefix: Bytes("/election/\(reconciler)/")) }
}
