import Base
import EtcdAPI
import KVStore

/// An open call of the Lock or Election service.
///
/// ```
///   Lock, Campaign:  (granting) --> joining --> checking --> response
///                                                 ^   |
///                                                 |   v
///                                                waiting
///   Unlock, Proclaim, Resign:  writing --> response
///   Leader:  checking --> response          Observe:  checking --> observing
/// ```
struct LockCall {
  enum Phase: Equatable {
    /// A lease is being granted, because the client specified none.
    case granting
    /// The contender's key is being created.
    case joining
    /// A read of the lock's keys is queued.
    case checking
    /// A watch waits for the deletion of the preceding key.
    case waiting
    case writing
    /// A watch follows the election. Events up to `revision` were handled.
    case observing(leader: Bytes?, revision: Int64)
  }

  let method: RPCMethod
  let identity: ClientIdentity?
  var phase = Phase.checking
  var queue = LockQueue(name: Bytes())
  var lease: Int64 = 0
  /// Whether the lease was granted for this call. No client knows its ID until the response is
  /// sent.
  var ownsLease = false
  /// A candidate's value; nil for a lock.
  var value: Bytes?
  /// The create revision of the contender's key, once it is known.
  var createRevision: Int64?
  /// Whether the client has disconnected while a write of this call is still pending.
  var isAbandoned = false

  /// The TTL of a lease that is granted for a call, as in etcd.
  static let leaseSeconds: Int64 = 60

  var key: Bytes { queue.key(of: lease) }
}

extension EtcdStatus {
  static let sessionExpired = EtcdStatus(code: 2, text: "mutex: session is expired")
  static let notElectionLeader = EtcdStatus(code: 2, text: "election: not leader")
  static let noElectionLeader = EtcdStatus(code: 2, text: "election: no leader")
  static let leaderKeyMissing = EtcdStatus(code: 2, text: "\"leader\" field must be provided")

  /// The status as these services report it. etcd uses the code Unknown for every error.
  /// Unavailable is kept, so that clients try another member.
  var forLockService: EtcdStatus { code == 14 ? self : EtcdStatus(code: 2, text: text) }
}
