import Base
import EtcdAPI

/// Records every Txn as it is sent, so that each store revision can be traced to its writer without
/// asking any component.
struct TxnTracker {
  struct TrackedTxn {
    let writer: Writer
    /// The leases granted to the writer so far. Its leader election keys are attached to them.
    let leases: [Int64]
    let txn: TxnRequest
    var outcome: Outcome = .unknown
  }

  enum Writer: Equatable {
    /// Identified by the process number and its incarnation.
    case process(Int, incarnation: Int)
    case node(Int, incarnation: Int)
    case user
  }

  enum Outcome: Hashable {
    case unknown
    case committed(revision: Int64)
    /// The compares failed, or the store rejected the Txn.
    case notApplied
  }

  private(set) var entries: [TrackedTxn] = []
  /// The indices of the entries, by a hash of their writes. The dictionary is never iterated, so
  /// its order does not affect a run.
  private var bySignature: [UInt64: [Int]] = [:]

  mutating func add(_ txn: TxnRequest, by writer: Writer, leases: [Int64]) -> Int {
    entries.append(TrackedTxn(writer: writer, leases: leases, txn: txn))
    bySignature[Self.writeSetHash(of: txn.success), default: []].append(entries.count - 1)
    return entries.count - 1
  }

  mutating func recordOutcome(_ entry: Int, _ result: StoreResult) {
    switch result {
    case .txn(let response):
      entries[entry].outcome =
        response.succeeded ? .committed(revision: response.header?.revision ?? 0) : .notApplied
    case .rejected: entries[entry].outcome = .notApplied
    case .unknown, .range, .leaseGrant, .leaseKeepAlive, .leaseRevoke: break
    }
  }

  /// Returns the Txns whose writes match a revision. There is one, unless two writers sent
  /// identical writes and a response was lost. There are none for a lease expiry.
  ///
  /// `before` has the previous mod revision of each event's key, or 0. A Txn that compares against
  /// a different revision is excluded.
  mutating func matchingTxns(
    of revision: Int64, _ events: [Event], before: [Bytes: Int64]
  ) -> [TrackedTxn] {
    let writes = events.map { event -> (Bytes, Bytes?) in
      (event.kv?.key ?? Bytes(), event.type == .put ? event.kv?.value ?? Bytes() : nil)
    }
    let candidates = bySignature[Self.writeSetHash(writes)] ?? []
    let certain = candidates.filter { entries[$0].outcome == .committed(revision: revision) }
    let possible =
      certain.isEmpty
      ? candidates.filter {
        entries[$0].outcome == .unknown && entries[$0].couldComparesSucceed(before)
      }
      : certain
    // If only one Txn can have created this revision, record that, so that it is excluded for other
    // revisions.
    if possible.count == 1 { entries[possible[0]].outcome = .committed(revision: revision) }
    return possible.map { entries[$0] }
  }

  private static func writeSetHash(of operations: [RequestOp]) -> UInt64 {
    let writes = operations.compactMap { operation -> (key: Bytes, value: Bytes?)? in
      switch operation.request {
      case .put(let put): (put.key, put.value)
      case .deleteRange(let delete): (delete.key, nil)
      case .range, .txn, nil: nil
      }
    }
    return writeSetHash(writes)
  }

  private static func writeSetHash(_ writes: [(key: Bytes, value: Bytes?)]) -> UInt64 {
    var hash = TraceHash()
    for write in writes.sorted(by: { $0.key < $1.key }) {
      hash.add(write.key)
      if let value = write.value { hash.add(value) }
    }
    return hash.value
  }
}

extension TxnTracker.TrackedTxn {
  /// Returns whether the Txn's compares are consistent with the given mod revisions of keys.
  fileprivate func couldComparesSucceed(_ revisions: [Bytes: Int64]) -> Bool {
    txn.compare.allSatisfy { compare in
      guard compare.rangeEnd.isEmpty, case .modRevision(let expected)? = compare.targetUnion,
        let found = revisions[compare.key]
      else { return true }
      return expected == found
    }
  }
}
