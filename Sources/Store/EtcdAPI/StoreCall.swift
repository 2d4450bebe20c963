/// A store operation that a state machine without I/O requests. `StoreClient` performs it on real
/// connections and the simulator on simulated ones. Results return as `StoreEvent`.
///
///     StoreEffect --> client --> store --> client --> StoreEvent
public enum StoreEffect: Hashable, Sendable {
  /// A unary call. It produces exactly one `completed` event with the same ID.
  case call(StoreCallID, StoreCall)
  /// Watches from `startRevision` without gaps or duplicates, across reconnections, until it is
  /// cancelled or a delivery ends it.
  case watch(StoreWatchID, WatchCreateRequest)
  case cancelWatch(StoreWatchID)
  /// Requests a delivery without events once the watch has caught up with the store's current
  /// revision. The request is repeated after a lost connection.
  case requestProgress(StoreWatchID)
}

public enum StoreEvent: Hashable, Sendable {
  case completed(StoreCallID, StoreResult)
  case delivered(StoreWatchID, StoreWatchDelivery)
}

/// Identifies a unary call to the store. It is never reused within one process.
public struct StoreCallID: Hashable, Comparable, Sendable {
  public let number: UInt64

  public init(_ number: UInt64) {
    self.number = number
  }

  public static func < (left: StoreCallID, right: StoreCallID) -> Bool {
    left.number < right.number
  }
}

/// Identifies a watch on the store. It is never reused within one process.
public struct StoreWatchID: Hashable, Comparable, Sendable {
  public let number: UInt64

  public init(_ number: UInt64) {
    self.number = number
  }

  public static func < (left: StoreWatchID, right: StoreWatchID) -> Bool {
    left.number < right.number
  }
}

/// A unary request to the store. The enum is indirect, so that it is cheap to copy.
public indirect enum StoreCall: Hashable, Sendable {
  case range(RangeRequest)
  case txn(TxnRequest)
  case leaseGrant(ttlSeconds: Int64)
  /// A single lease renewal.
  case leaseKeepAlive(id: Int64)
  case leaseRevoke(id: Int64)
}

public enum StoreResult: Hashable, Sendable {
  case range(RangeResponse)
  case txn(TxnResponse)
  case leaseGrant(LeaseGrantResponse)
  /// The lease's new TTL in seconds; 0 or less if the lease does not exist.
  case leaseKeepAlive(ttlSeconds: Int64)
  case leaseRevoke
  /// The store rejected the call and did not apply it.
  case rejected(EtcdStatus)
  /// The outcome is unknown. The store may have applied the call, or may still apply it.
  case unknown
}

public enum StoreWatchDelivery: Hashable, Sendable {
  /// The events of complete revisions, in order. Later deliveries have only higher revisions.
  /// Without events, it is a progress notification up to `revision`.
  case events(revision: Int64, [Event])
  /// The watch ended because its next revision was compacted.
  case compacted(oldest: Int64)
  /// The watch ended with an error that reconnecting would not fix, such as permission denied.
  case ended(EtcdStatus)
}

extension TxnRequest {
  /// Whether no branch, including nested ones, can write. Such a Txn is served as a read.
  public var isReadOnly: Bool {
    (success + failure).allSatisfy { operation in
      switch operation.request {
      case .range, nil: true
      case .put, .deleteRange: false
      case .txn(let nested): nested.isReadOnly
      }
    }
  }
}
