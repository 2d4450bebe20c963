public import Base
public import EtcdAPI
public import Protobuf

/// Validates requests before a member proposes or serves them, as etcd's v3rpc layer does. The
/// checks do not depend on the state.
public enum RequestValidator {
  /// etcd's upper bound of a lease's TTL in seconds (lease.MaxLeaseTTL).
  public static let leaseTTLMax: Int64 = 9_000_000_000

  public static func decodeValidRange(_ body: Bytes) throws(KVError) -> RangeRequest {
    let request: RangeRequest = try decode(body)
    try validate(request)
    return request
  }

  public static func decodeValidPut(_ body: Bytes) throws(KVError) -> PutRequest {
    let request: PutRequest = try decode(body)
    try validate(request)
    return request
  }

  public static func decodeValidDeleteRange(_ body: Bytes) throws(KVError) -> DeleteRangeRequest {
    let request: DeleteRangeRequest = try decode(body)
    try validate(request)
    return request
  }

  /// Decodes and validates a Txn. `operationsMax` is `--max-txn-ops`.
  public static func decodeValidTransaction(
    _ body: Bytes, operationsMax: Int = Limits.transactionOperationsMax
  ) throws(KVError) -> TxnRequest {
    let request: TxnRequest = try decode(body)
    try validate(request, operationsMax: operationsMax)
    for branch in [request.success, request.failure] {
      var writes = TransactionWriteSet()
      try writes.addWrites(branch)
    }
    return request
  }

  /// Returns the request to propose. A missing ID is replaced with the positive `chosenID`, and, as
  /// in etcd, a short TTL is raised to `ttlMin` seconds instead of being rejected.
  public static func prepareLeaseGrant(
    _ body: Bytes, ttlMin: Int64, chosenID: Int64
  ) throws(KVError) -> LeaseGrantRequest {
    var request: LeaseGrantRequest = try decode(body)
    guard request.ttl <= leaseTTLMax else { throw .leaseTTLTooLarge }
    request.ttl = max(request.ttl, ttlMin)
    if request.id == 0 { request.id = chosenID }
    return request
  }

  public static func decodeCertificateRoles(_ document: Bytes) throws(KVError) -> CertificateRoles {
    do {
      return try CertificateRoles(parsing: document)
    } catch {
      throw .malformedCertificateRoles(error)
    }
  }

  /// Decodes a request without further validation.
  public static func decode<Message: ProtobufMessage>(
    _ body: Bytes, as type: Message.Type = Message.self
  ) throws(KVError) -> Message {
    do { return try Message(decoding: body) } catch { throw .malformed(error) }
  }

  static func validate(_ request: RangeRequest) throws(KVError) {
    if request.key.isEmpty { throw .keyNotProvided }
    if case .unrecognized = request.sortOrder { throw .invalidSortOption }
    if case .unrecognized = request.sortTarget { throw .invalidSortOption }
  }

  static func validate(_ request: PutRequest) throws(KVError) {
    if request.key.isEmpty { throw .keyNotProvided }
    if request.ignoreValue && !request.value.isEmpty { throw .valueProvided }
    if request.ignoreLease && request.lease != 0 { throw .leaseProvided }
  }

  static func validate(_ request: DeleteRangeRequest) throws(KVError) {
    if request.key.isEmpty { throw .keyNotProvided }
  }

  /// Validates a Txn recursively. The operation limit of a nested Txn is reduced by its parent's
  /// number of operations.
  static func validate(_ request: TxnRequest, operationsMax: Int) throws(KVError) {
    let count = max(request.compare.count, request.success.count, request.failure.count)
    guard count <= operationsMax else { throw .tooManyOperations }
    for compare in request.compare where compare.key.isEmpty { throw .keyNotProvided }
    for branch in [request.success, request.failure] {
      for operation in branch {
        switch operation.request {
        case .range(let range): try validate(range)
        case .put(let put): try validate(put)
        case .deleteRange(let delete): try validate(delete)
        case .txn(let nested): try validate(nested, operationsMax: operationsMax - count)
        case nil: throw .keyNotFound
        }
      }
    }
  }
}

/// The writes of one Txn branch. A key that is put twice, or both put and deleted, is rejected,
/// except across the two branches of a nested Txn, of which only one runs (etcd checkIntervals).
private struct TransactionWriteSet {
  var puts: Set<Bytes> = []
  private var ranges: [KeyRange] = []
  /// An index of `ranges` for fast overlap checks, because a Txn may contain as many operations as
  /// fit into a request.
  private var deletedKeys: Set<Bytes> = []
  private var deletedRanges = IntervalTree<Bool>()

  mutating func addWrites(_ operations: [RequestOp]) throws(KVError) {
    for operation in operations {
      guard case .deleteRange(let delete) = operation.request else { continue }
      // In this check, etcd compares the range end `\0` as an ordinary key, so an unbounded
      // deletion never overlaps a put (recorded in Fixtures/kvstore).
      if delete.rangeEnd == "\0" { continue }
      addDeletedRange(KeyRange(key: delete.key, rangeEnd: delete.rangeEnd))
    }
    for operation in operations {
      guard case .txn(let nested) = operation.request else { continue }
      var success = TransactionWriteSet()
      try success.addWrites(nested.success)
      var failure = TransactionWriteSet()
      try failure.addWrites(nested.failure)
      for key in success.puts { try addPutKey(key) }
      for key in failure.puts where !success.puts.contains(key) { try addPutKey(key) }
      for range in success.ranges { addDeletedRange(range) }
      for range in failure.ranges { addDeletedRange(range) }
    }
    for operation in operations {
      guard case .put(let put) = operation.request else { continue }
      try addPutKey(put.key)
    }
  }

  private mutating func addDeletedRange(_ range: KeyRange) {
    if range.isEmpty { return }
    ranges.append(range)
    if range.isSingle {
      deletedKeys.insert(range.start)
    } else {
      deletedRanges.insert(range.start, range.end, true)
    }
  }

  private mutating func addPutKey(_ key: Bytes) throws(KVError) {
    guard puts.insert(key).inserted, !deletedKeys.contains(key) else { throw .duplicateKey }
    if deletedRanges.isEmpty { return }
    var hits: [Bool] = []
    deletedRanges.collectPayloads(containing: key, into: &hits)
    if !hits.isEmpty { throw .duplicateKey }
  }
}

extension TxnRequest {
  /// Whether the Txn has only serializable reads, and so needs no quorum.
  public var isSerializable: Bool {
    isReadOnly
      && (success + failure).allSatisfy { operation in
        switch operation.request {
        case .range(let range): range.serializable
        case .txn(let nested): nested.isSerializable
        case .put, .deleteRange, nil: false
        }
      }
  }

  /// Whether any branch has a put. Such a Txn is rejected during a NOSPACE alarm.
  public var mayPut: Bool {
    (success + failure).contains { operation in
      switch operation.request {
      case .put: true
      case .txn(let nested): nested.mayPut
      case .range, .deleteRange, nil: false
      }
    }
  }
}
