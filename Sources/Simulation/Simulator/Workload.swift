import Base
import EtcdAPI
import Protobuf
import StoreClientCore

extension SimulationWorld {
  /// Returns a random request. Every value is written only once, so a value identifies its write.
  func nextRequest(_ random: inout PRNG) -> SimulatedRequest {
    let key = Bytes("k\(random.randomBelow(6))")
    switch random.randomBelow(100) {
    case 0..<34: return .put(nextPut(key, &random))
    case 34..<50: return .transaction(nextTransaction(key, &random))
    case 50..<57: return .deleteRange(nextDeletion(key, &random))
    case 57..<75:
      return .range(RangeRequest(key: key, serializable: random.oneIn(4)))
    case 75..<86: return .range(nextRange(&random))
    case 86..<92:
      nextLease += 1
      return .leaseGrant(LeaseGrantRequest(ttl: 2 + Int64(random.randomBelow(4)), id: nextLease))
    case 92..<94:
      guard let lease = knownLeases.first else { return .range(RangeRequest(key: key)) }
      return .leaseRevoke(LeaseRevokeRequest(id: lease))
    case 94..<97:
      guard let lease = knownLeases.first else { return .range(RangeRequest(key: key)) }
      return .leaseTimeToLive(LeaseTimeToLiveRequest(id: lease, keys: true))
    default:
      return .compact(
        CompactionRequest(revision: max(1, knownRevision - Int64(random.randomBelow(30)))))
    }
  }

  /// The revision in the most recent client response.
  var knownRevision: Int64 {
    for operation in history.operations.reversed() {
      if case .answered(let response, _) = operation.outcome { return response.revision }
    }
    return 1
  }

  private func nextUniqueValue(_ random: inout PRNG) -> Bytes {
    nextValue += 1
    let filler = random.oneIn(10) ? random.randomBelow(1_500) : random.randomBelow(40)
    return Bytes("v\(nextValue)" + String(repeating: ".", count: filler))
  }

  private func nextPut(_ key: Bytes, _ random: inout PRNG) -> PutRequest {
    var put = PutRequest(key: key, value: nextUniqueValue(&random), prevKv: random.oneIn(2))
    if !knownLeases.isEmpty, random.oneIn(3) {
      put.lease = random.pick(knownLeases)
      put.key = Bytes("lease\(random.randomBelow(3))")
    }
    return put
  }

  private func nextDeletion(_ key: Bytes, _ random: inout PRNG) -> DeleteRangeRequest {
    DeleteRangeRequest(
      key: key, rangeEnd: random.oneIn(5) ? Bytes("k9") : Bytes(), prevKv: random.oneIn(2))
  }

  private func nextRange(_ random: inout PRNG) -> RangeRequest {
    var range = RangeRequest(key: "k", rangeEnd: "m", serializable: random.oneIn(4))
    switch random.randomBelow(4) {
    case 0: range.limit = 1 + Int64(random.randomBelow(4))
    case 1: range.keysOnly = true
    case 2: range.revision = max(1, knownRevision - Int64(random.randomBelow(10)))
    default: break
    }
    return range
  }

  /// Returns a compare-and-swap on one or two keys, based on the last observed state or a guess.
  private func nextTransaction(_ key: Bytes, _ random: inout PRNG) -> TxnRequest {
    let other = Bytes("k\(6 + random.randomBelow(2))")
    var txn = TxnRequest()
    switch random.randomBelow(3) {
    case 0: txn.compare = [Compare(target: .version, key: key, targetUnion: .version(0))]
    case 1:
      txn.compare = [
        Compare(target: .mod, key: key, targetUnion: .modRevision(lastSeenRevision(key) ?? 1))
      ]
    default:
      txn.compare = [
        Compare(result: .greater, target: .create, key: key, targetUnion: .createRevision(0)),
        Compare(
          result: .less, target: .mod, key: other,
          targetUnion: .modRevision(max(1, knownRevision - 5))),
      ]
    }
    txn.success = [
      RequestOp(request: .put(PutRequest(key: key, value: nextUniqueValue(&random), prevKv: true))),
      RequestOp(request: .put(PutRequest(key: other, value: nextUniqueValue(&random)))),
    ]
    if random.oneIn(3) {
      txn.success[1] = RequestOp(
        request: .deleteRange(DeleteRangeRequest(key: other, prevKv: true)))
    }
    txn.failure = [RequestOp(request: .range(RangeRequest(key: key)))]
    if random.oneIn(4) {
      txn.failure.append(
        RequestOp(request: .put(PutRequest(key: other, value: nextUniqueValue(&random)))))
    }
    return txn
  }

  private func lastSeenRevision(_ key: Bytes) -> Int64? {
    for operation in history.operations.suffix(60).reversed() {
      guard case .answered(.range(let response), _) = operation.outcome else { continue }
      if let kv = response.kvs.first(where: { $0.key == key }) { return kv.modRevision }
    }
    return nil
  }
}

extension RangeRequest {
  static let allKeys = RangeRequest(key: Bytes([0]), rangeEnd: Bytes([0]))
}

extension SimulatedRequest {
  /// The request as the real client sends it.
  var unary: UnaryRequest {
    switch self {
    case .range(let request): .range(request)
    case .put(let request): .put(request)
    case .deleteRange(let request): .deleteRange(request)
    case .transaction(let request): .txn(request)
    case .compact(let request): .compact(request)
    case .leaseGrant(let request): .leaseGrant(request)
    case .leaseRevoke(let request): .leaseRevoke(request)
    case .leaseTimeToLive(let request): .leaseTimeToLive(request)
    }
  }

  func decodeResponse(_ bytes: Bytes) throws(ProtobufError) -> SimulatedResponse {
    switch self {
    case .range: .range(try RangeResponse(decoding: bytes))
    case .put: .put(try PutResponse(decoding: bytes))
    case .deleteRange: .deleteRange(try DeleteRangeResponse(decoding: bytes))
    case .transaction: .transaction(try TxnResponse(decoding: bytes))
    case .compact: .compact(try CompactionResponse(decoding: bytes))
    case .leaseGrant: .leaseGrant(try LeaseGrantResponse(decoding: bytes))
    case .leaseRevoke: .leaseRevoke(try LeaseRevokeResponse(decoding: bytes))
    case .leaseTimeToLive: .leaseTimeToLive(try LeaseTimeToLiveResponse(decoding: bytes))
    }
  }
}
