import Base
import EtcdAPI

/// The keys of one lock or election, and the KV requests that work on them.
///
/// Each contender has the key NAME/LEASE, and the oldest key holds the lock. etcd's client library
/// uses the same keys, so its locks and these exclude each other.
struct LockQueue {
  let name: Bytes

  var prefix: Bytes { Bytes(joining: [name, "/"]) }

  func key(of lease: Int64) -> Bytes { Bytes(joining: [prefix, Bytes(String(lease, radix: 16))]) }

  /// Creates the lease's key, or reads it if it exists. A candidate's new value replaces its old
  /// one.
  func enqueueTransaction(lease: Int64, value: Bytes?) -> TxnRequest {
    let key = key(of: lease)
    let put = RequestOp(request: .put(PutRequest(key: key, value: value ?? Bytes(), lease: lease)))
    // Reading the prefix makes a client without read permission fail before its key is created.
    var count = RangeRequest(prefix: prefix)
    count.countOnly = true
    var existing = [RequestOp(request: .range(RangeRequest(key: key, keysOnly: true)))]
    if let value {
      let isSame = Compare(target: .value, key: key, targetUnion: .value(value))
      existing.append(RequestOp(request: .txn(TxnRequest(compare: [isSame], failure: [put]))))
    }
    return TxnRequest(
      compare: [Self.createRevisionComparison(key, at: 0)],
      success: [put, RequestOp(request: .range(count))], failure: existing)
  }

  /// Deletes a contender's key, unless it holds the lock by now. The client may have repeated its
  /// call with the same lease at another member, and have been granted the lock there.
  func dequeueTransaction(_ key: Bytes, createRevision: Int64) -> TxnRequest {
    let isOldest = Compare(
      result: .greater, target: .create, key: prefix, rangeEnd: KeyRanges.end(ofPrefix: prefix),
      targetUnion: .createRevision(createRevision - 1))
    let delete = RequestOp(
      request: .txn(Self.deleteTransaction(key, createRevision: createRevision)))
    return TxnRequest(compare: [isOldest], failure: [delete])
  }

  /// Reads the newest of the keys that are older than this revision.
  func predecessorRequest(of createRevision: Int64) -> RangeRequest {
    var request = RangeRequest(prefix: prefix)
    (request.sortTarget, request.sortOrder, request.limit) = (.create, .descend, 1)
    (request.maxCreateRevision, request.keysOnly) = (createRevision - 1, true)
    return request
  }

  /// Reads the oldest key at a revision; 0 is the current one.
  func leaderRequest(at revision: Int64 = 0) -> RangeRequest {
    var request = RangeRequest(prefix: prefix)
    (request.sortTarget, request.sortOrder, request.limit) = (.create, .ascend, 1)
    request.revision = revision
    return request
  }

  static func deleteTransaction(_ key: Bytes, createRevision: Int64?) -> TxnRequest {
    TxnRequest(
      compare: createRevision.map { [createRevisionComparison(key, at: $0)] } ?? [],
      success: [RequestOp(request: .deleteRange(DeleteRangeRequest(key: key)))])
  }

  static func proclaimTransaction(_ value: Bytes, as leader: LeaderKey) -> TxnRequest {
    let put = PutRequest(
      key: leader.key, value: value, lease: leader.lease, ignoreLease: leader.lease == 0)
    // Replace revision 0 with -1, because a comparison with 0 would succeed for a missing key.
    return TxnRequest(
      compare: [createRevisionComparison(leader.key, at: leader.rev == 0 ? -1 : leader.rev)],
      success: [RequestOp(request: .put(put))])
  }

  private static func createRevisionComparison(_ key: Bytes, at revision: Int64) -> Compare {
    Compare(target: .create, key: key, targetUnion: .createRevision(revision))
  }
}
