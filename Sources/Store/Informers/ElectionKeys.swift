public import Base
public import EtcdAPI

/// The keys and transactions of a leader election. Each candidate creates a key under its lease,
/// and the key with the lowest create revision leads.
public struct ElectionKeys: Sendable {
  public let prefix: Bytes

  public init(prefix: Bytes) {
    self.prefix = prefix
  }

  public func candidateKey(lease: Int64) -> Bytes {
    Bytes(joining: [prefix, Bytes(Hex.zeroPadded(UInt64(bitPattern: lease)))])
  }

  /// Creates the candidate's key, or reads it if it exists.
  public func campaignTxn(identity: String, lease: Int64) -> TxnRequest {
    let key = candidateKey(lease: lease)
    return TxnRequest(
      compare: [Compare(target: .create, key: key, targetUnion: .createRevision(0))],
      success: [
        RequestOp(request: .put(PutRequest(key: key, value: Bytes(identity), lease: lease)))
      ],
      failure: [RequestOp(request: .range(RangeRequest(key: key)))])
  }

  /// Deletes the candidate's key if it has this create revision.
  public func resignTxn(lease: Int64, created: Int64) -> TxnRequest {
    let key = candidateKey(lease: lease)
    return TxnRequest(
      compare: [Compare(target: .create, key: key, targetUnion: .createRevision(created))],
      success: [RequestOp(request: .deleteRange(DeleteRangeRequest(key: key)))])
  }

  /// The compares that hold only while the candidate leads: its key has this create revision, and
  /// no key under the prefix is older.
  public func leadershipCompares(lease: Int64, created: Int64) -> [Compare] {
    [
      Compare(
        target: .create, key: candidateKey(lease: lease), targetUnion: .createRevision(created)),
      Compare(
        result: .greater, target: .create, key: prefix, rangeEnd: KeyRanges.end(ofPrefix: prefix),
        targetUnion: .createRevision(created - 1)),
    ]
  }

  /// The failure branch of a transaction that is guarded by `leadershipCompares`. It reads the
  /// candidate keys, to distinguish lost leadership from a write conflict.
  public var readCandidates: RequestOp {
    var request = RangeRequest(prefix: prefix)
    request.keysOnly = true
    return RequestOp(request: .range(request))
  }

  /// Returns whether the candidate was still the leader when a transaction failed and ran
  /// `readCandidates`.
  public func wasLeader(in response: TxnResponse, lease: Int64, created: Int64) -> Bool {
    guard case .range(let range)? = response.responses.first?.response else { return false }
    let key = candidateKey(lease: lease)
    let own = range.kvs.first { $0.key == key }
    return own?.createRevision == created && range.kvs.allSatisfy { $0.createRevision >= created }
  }
}
