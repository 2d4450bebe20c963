import Base
import EtcdAPI
import KVStore
import Protobuf

/// The real key space of one store member, without Raft or sockets. Every call is executed
/// immediately, and watches report the changes.
final class InMemoryStore {
  private static let member = NodeID(1)
  private static let header = ResponseHeader(clusterID: 1, memberID: 1, raftTerm: 1)

  private var space = KeySpace(configuration: KeySpaceConfiguration(segmentBytes: 64 << 10))
  private var output = WatchOutput()
  private var requests: UInt64 = 0
  private var milliseconds: UInt64 = 1_000_000
  private var nextLease: Int64 = 1000

  var revision: Int64 { space.revision }
  var now = Instant(nanoseconds: 0)

  // MARK: - Calls

  func execute(_ call: StoreCall) -> StoreResult {
    do throws(KVError) {
      switch call {
      case .range(let request): return .range(try range(request))
      case .txn(let request):
        let checked = try RequestValidator.decodeValidTransaction(request.encoded)
        guard checked.isReadOnly else { return .txn(try apply(.transaction, request)) }
        var buffer = ByteBuffer()
        try space.writeReadOnlyTxnResponse(
          checked, identity: nil, header: Self.header, into: &buffer)
        return .txn(try RequestValidator.decode(buffer.bytes))
      case .leaseGrant(let seconds):
        nextLease += 1
        return .leaseGrant(
          try apply(.leaseGrant, LeaseGrantRequest(ttl: seconds, id: nextLease)))
      case .leaseKeepAlive(let id):
        let response: LeaseKeepAliveResponse = try apply(
          .leaseRenew, LeaseKeepAliveRequest(id: id))
        return .leaseKeepAlive(ttlSeconds: response.ttl)
      case .leaseRevoke(let id):
        let _: LeaseRevokeResponse = try apply(.leaseRevoke, LeaseRevokeRequest(id: id))
        return .leaseRevoke
      }
    } catch {
      return .rejected(error.status)
    }
  }

  func range(_ request: RangeRequest) throws(KVError) -> RangeResponse {
    let checked = try RequestValidator.decodeValidRange(request.encoded)
    var buffer = ByteBuffer()
    try space.writeRangeResponse(checked, identity: nil, header: Self.header, into: &buffer)
    return try RequestValidator.decode(buffer.bytes)
  }

  /// The current value of a key.
  subscript(key: Bytes) -> KeyValue? {
    do throws(KVError) { return try range(RangeRequest(key: key)).kvs.first } catch { return nil }
  }

  /// Returns all keys with a prefix, in order.
  func keys(under prefix: Bytes) -> [KeyValue] {
    do throws(KVError) { return try range(RangeRequest(prefix: prefix)).kvs } catch { return [] }
  }

  /// Writes a key as another client would.
  func put(_ key: Bytes, _ value: Bytes) {
    _ = execute(
      .txn(TxnRequest(success: [RequestOp(request: .put(PutRequest(key: key, value: value)))])))
  }

  func delete(_ key: Bytes) {
    _ = execute(
      .txn(TxnRequest(success: [RequestOp(request: .deleteRange(DeleteRangeRequest(key: key)))])))
  }

  /// Discards the history before `revision`.
  func compact(_ revision: Int64) {
    do throws(KVError) {
      let _: CompactionResponse = try apply(.compact, CompactionRequest(revision: revision))
    } catch {
      preconditionFailure("not compacted: \(error)")
    }
    while space.isCompacting { space.continueCompaction(bytesMax: 1 << 20) }
  }

  /// Advances the clock and expires the leases that are due.
  func advance(_ duration: Duration) {
    milliseconds += UInt64(duration.milliseconds)
    now = now + duration
    apply([])
  }

  private func apply<Response: ProtobufMessage>(
    _ kind: KVCommand.Kind, _ body: some ProtobufMessage
  ) throws(KVError) -> Response {
    requests += 1
    let command = KVCommand(
      kind: kind, origin: Self.member, request: requests, identity: nil, body: body.encoded)
    let outcomes = apply([command])
    switch outcomes.items[0].result {
    case .response(let range): return try RequestValidator.decode(outcomes.buffer.bytes[range])
    case .rejected(let error): throw error
    }
  }

  @discardableResult
  private func apply(_ commands: [KVCommand]) -> CommandResults {
    var outcomes = CommandResults()
    let batch = CommandBatch(
      clusterMilliseconds: milliseconds, wallTime: WallTime(milliseconds: 5), commands: commands)
    space.apply(batch, respondingTo: Self.member, header: Self.header, into: &outcomes)
    return outcomes
  }

  // MARK: - Watches

  /// Creates a watch. `stream` identifies one API server, which chooses its own watch IDs.
  func watch(_ id: StoreWatchID, _ request: WatchCreateRequest, stream: UInt64) {
    var request = request
    request.watchID = Int64(id.number)
    send(.create(request), stream)
  }

  func cancelWatch(_ id: StoreWatchID, stream: UInt64) {
    send(.cancel(WatchCancelRequest(watchID: Int64(id.number))), stream)
  }

  func requestProgress(stream: UInt64) { send(.progress(WatchProgressRequest()), stream) }

  func close(stream: UInt64) { space.closeWatchStream(stream) }

  private func send(_ request: WatchRequest.RequestUnion, _ stream: UInt64) {
    space.handleWatchRequest(
      stream: stream, request: WatchRequest(requestUnion: request), identity: nil, now: now,
      header: Self.header, into: &output)
  }

  /// Returns the pending deliveries of all streams, in order. A stream's progress notification goes
  /// to each watch that `progressing` returns.
  func deliveries(
    progressing: (UInt64) -> [StoreWatchID]
  ) -> [(stream: UInt64, StoreWatchID, StoreWatchDelivery)] {
    while space.deliverWatchEvents(
      bytesMax: 1 << 20, now: now, progressPeriod: .seconds(600), header: Self.header,
      into: &output)
    {}
    var deliveries: [(stream: UInt64, StoreWatchID, StoreWatchDelivery)] = []
    for item in output.items {
      let response: WatchResponse
      do throws(KVError) {
        response = try RequestValidator.decode(output.buffer.bytes[item.bytes])
      } catch {
        preconditionFailure("a watch response is not protobuf: \(error)")
      }
      if response.created { continue }
      if response.watchID == -1 {
        let revision = response.header?.revision ?? 0
        deliveries += progressing(item.stream).map {
          (item.stream, $0, .events(revision: revision, []))
        }
        continue
      }
      let id = StoreWatchID(UInt64(bitPattern: response.watchID))
      if response.compactRevision > 0 {
        deliveries.append((item.stream, id, .compacted(oldest: response.compactRevision)))
      } else if !response.canceled {
        let revision = response.events.last?.kv?.modRevision ?? response.header?.revision ?? 0
        deliveries.append((item.stream, id, .events(revision: revision, response.events)))
      }
    }
    output.removeAll()
    return deliveries
  }
}
