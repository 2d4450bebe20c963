import Base
import EtcdAPI
import KVStore
import Protobuf

/// A test wrapper for a key space that applies requests and returns decoded responses.
final class Store {
  static let member = NodeID(7)
  static let header = ResponseHeader(clusterID: 1, memberID: 7, raftTerm: 3)

  var space: KeySpace
  var time: UInt64 = 1_000_000
  var identity: ClientIdentity?
  private var requests: UInt64 = 0
  private(set) var watches = WatchOutput()

  init(segmentBytes: Int = 4096) {
    space = KeySpace(configuration: KeySpaceConfiguration(segmentBytes: segmentBytes))
  }

  /// Applies one command in its own batch and returns the encoded response.
  func apply(_ kind: KVCommand.Kind, _ body: Bytes) throws(KVError) -> Bytes {
    requests += 1
    let command = KVCommand(
      kind: kind, origin: Store.member, request: requests, identity: identity, body: body)
    var batch = CommandBatch(
      clusterMilliseconds: time, wallTime: WallTime(milliseconds: 5), commands: [command])
    var encoded = ByteBuffer()
    batch.encode(into: &encoded)
    do throws(KVFormatError) {
      batch = try CommandBatch(decoding: encoded.take())
    } catch {
      preconditionFailure("a batch is not read as it was written: \(error)")
    }
    var outcomes = CommandResults()
    space.apply(batch, respondingTo: Store.member, header: Store.header, into: &outcomes)
    precondition(outcomes.items.count == 1 && outcomes.items[0].request == requests)
    switch outcomes.items[0].result {
    case .response(let range): return outcomes.buffer.bytes[range]
    case .rejected(let error): throw error
    }
  }

  func apply<Response: ProtobufMessage>(
    _ kind: KVCommand.Kind, _ body: some ProtobufMessage, as type: Response.Type = Response.self
  ) throws(KVError) -> Response {
    try RequestValidator.decode(try apply(kind, body.encoded))
  }

  /// Advances the cluster time, which expires the leases that are due.
  func advanceTime(seconds: UInt64) {
    time += seconds * 1000
    var outcomes = CommandResults()
    let batch = CommandBatch(
      clusterMilliseconds: time, wallTime: WallTime(milliseconds: 5), commands: [])
    space.apply(batch, respondingTo: Store.member, header: Store.header, into: &outcomes)
  }

  @discardableResult
  func put(
    _ key: Bytes, _ value: Bytes = "", lease: Int64 = 0, prevKv: Bool = false,
    ignoreValue: Bool = false, ignoreLease: Bool = false
  ) throws(KVError) -> PutResponse {
    let request = PutRequest(
      key: key, value: value, lease: lease, prevKv: prevKv, ignoreValue: ignoreValue,
      ignoreLease: ignoreLease)
    _ = try RequestValidator.decodeValidPut(request.encoded)
    return try apply(.put, request)
  }

  @discardableResult
  func delete(
    _ key: Bytes, _ end: Bytes = "", prevKv: Bool = false
  ) throws(KVError) -> DeleteRangeResponse {
    let request = DeleteRangeRequest(key: key, rangeEnd: end, prevKv: prevKv)
    _ = try RequestValidator.decodeValidDeleteRange(request.encoded)
    return try apply(.deleteRange, request)
  }

  @discardableResult
  func transaction(_ request: TxnRequest) throws(KVError) -> TxnResponse {
    let checked = try RequestValidator.decodeValidTransaction(request.encoded)
    guard checked.isReadOnly else { return try apply(.transaction, request) }
    var buffer = ByteBuffer()
    try space.writeReadOnlyTxnResponse(
      checked, identity: identity, header: Store.header, into: &buffer)
    return try RequestValidator.decode(buffer.bytes)
  }

  func range(_ request: RangeRequest) throws(KVError) -> RangeResponse {
    let checked = try RequestValidator.decodeValidRange(request.encoded)
    var buffer = ByteBuffer()
    try space.writeRangeResponse(checked, identity: identity, header: Store.header, into: &buffer)
    return try RequestValidator.decode(buffer.bytes)
  }

  func range(_ key: Bytes, _ end: Bytes = "", revision: Int64 = 0) throws(KVError) -> RangeResponse
  {
    try range(RangeRequest(key: key, rangeEnd: end, revision: revision))
  }

  @discardableResult
  func compact(_ revision: Int64) throws(KVError) -> CompactionResponse {
    try apply(.compact, CompactionRequest(revision: revision))
  }

  func finishCompaction() {
    while space.isCompacting { space.continueCompaction(bytesMax: 1) }
  }

  @discardableResult
  func grant(_ id: Int64, ttl: Int64) throws(KVError) -> LeaseGrantResponse {
    try apply(.leaseGrant, LeaseGrantRequest(ttl: ttl, id: id))
  }

  @discardableResult
  func revoke(_ id: Int64) throws(KVError) -> LeaseRevokeResponse {
    try apply(.leaseRevoke, LeaseRevokeRequest(id: id))
  }

  func renew(_ id: Int64) throws(KVError) -> LeaseKeepAliveResponse {
    try apply(.leaseRenew, LeaseKeepAliveRequest(id: id))
  }

  func timeToLive(_ id: Int64, keys: Bool = false) throws(KVError) -> LeaseTimeToLiveResponse {
    var buffer = ByteBuffer()
    try space.writeLeaseTimeToLiveResponse(
      LeaseTimeToLiveRequest(id: id, keys: keys), identity: identity, clusterMilliseconds: time,
      header: Store.header, into: &buffer)
    return try RequestValidator.decode(buffer.bytes)
  }

  // MARK: Watches

  var now = Instant(nanoseconds: 0)

  func watch(_ create: WatchCreateRequest, stream: UInt64 = 1) {
    send(.create(create), stream: stream)
  }

  func send(_ request: WatchRequest.RequestUnion, stream: UInt64 = 1) {
    space.handleWatchRequest(
      stream: stream, request: WatchRequest(requestUnion: request), identity: identity, now: now,
      header: Store.header, into: &watches)
  }

  /// Pumps until no work is left, and returns each stream's new responses in order.
  func pump(bytesMax: Int = 1 << 20) -> [UInt64: [WatchResponse]] {
    while pumpOnce(bytesMax: bytesMax) {}
    return takeResponses()
  }

  /// Returns whether there is more to do.
  func pumpOnce(bytesMax: Int = 1 << 20) -> Bool {
    space.deliverWatchEvents(
      bytesMax: bytesMax, now: now, progressPeriod: .seconds(600), header: Store.header,
      into: &watches)
  }

  /// Returns each stream's pending responses, without pumping.
  func takeResponses() -> [UInt64: [WatchResponse]] {
    var responses: [UInt64: [WatchResponse]] = [:]
    for item in watches.items {
      do throws(KVError) {
        let response: WatchResponse = try RequestValidator.decode(watches.buffer.bytes[item.bytes])
        responses[item.stream, default: []].append(response)
      } catch {
        preconditionFailure("a watch response is not protobuf: \(error)")
      }
    }
    watches.removeAll()
    return responses
  }
}
