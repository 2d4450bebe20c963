import Base
import EtcdAPI
import KVStore
import Protobuf

/// A real key space without Raft or a network, which serves ranges, transactions and watches.
final class InProcessStore {
  var now = WallTime(milliseconds: 0)
  private var space = KeySpace()
  /// The watches by stream number; nil for a closed stream.
  private var watches: [(client: Int, id: StoreWatchID)?] = []
  private var queues: [Int: [StoreEvent]] = [:]
  private var output = WatchOutput()
  private let instant = Instant.start

  var revision: Int64 { space.revision }

  func compact(keeping count: Int64) {
    _ = apply(.compact, CompactionRequest(revision: max(1, revision - count)).encoded)
  }

  func call(_ call: StoreCall) -> StoreResult {
    switch call {
    case .txn(let request):
      return (try? .txn(TxnResponse(decoding: apply(.transaction, request.encoded)))) ?? .unknown
    case .range(var request):
      // Short pages let a crash or a compaction interrupt a list.
      request.limit = min(request.limit, 2)
      var buffer = ByteBuffer()
      do {
        try space.writeRangeResponse(
          request, identity: nil, header: ResponseHeader(), into: &buffer)
      } catch {
        return .rejected(error.status)
      }
      return (try? .range(RangeResponse(decoding: buffer.take()))) ?? .unknown
    case .leaseGrant, .leaseKeepAlive, .leaseRevoke: preconditionFailure("leases are not served")
    }
  }

  func perform(_ effect: StoreEffect, for client: Int) {
    func streamIndices(_ id: StoreWatchID) -> [Int] {
      watches.indices.filter { watches[$0]?.client == client && watches[$0]?.id == id }
    }
    switch effect {
    case .call(let id, let request):
      let result = call(request)
      queues[client, default: []].append(.completed(id, result))
    case .watch(let id, let request):
      watches.append((client, id))
      send(WatchRequest(requestUnion: .create(request)), on: watches.count - 1)
    case .requestProgress(let id):
      for stream in streamIndices(id) {
        send(WatchRequest(requestUnion: .progress(.init())), on: stream)
      }
    case .cancelWatch(let id): streamIndices(id).forEach(close)
    }
  }

  func disconnect(_ client: Int) {
    watches.indices.filter { watches[$0]?.client == client }.forEach(close)
    queues[client] = nil
  }

  func takeEvents(for client: Int) -> [StoreEvent] {
    while space.deliverWatchEvents(
      bytesMax: 1 << 20, now: instant, progressPeriod: .seconds(600), header: ResponseHeader(),
      into: &output)
    {}
    let sent = exchange(&output, with: WatchOutput())
    for item in sent.items {
      guard let (client, id) = watches[Int(item.stream)],
        let response = try? WatchResponse(decoding: sent.buffer.bytes[item.bytes]),
        !response.created
      else { continue }
      let revision = response.events.last?.kv?.modRevision ?? response.header?.revision ?? 0
      let delivery: StoreWatchDelivery =
        response.canceled
        ? .compacted(oldest: response.compactRevision)
        : .events(revision: revision, response.events)
      queues[client, default: []].append(.delivered(id, delivery))
      if response.canceled { close(Int(item.stream)) }
    }
    return queues.removeValue(forKey: client) ?? []
  }

  private func send(_ request: WatchRequest, on stream: Int) {
    space.handleWatchRequest(
      stream: UInt64(stream), request: request, identity: nil, now: instant,
      header: ResponseHeader(), into: &output)
  }

  private func close(_ stream: Int) {
    space.closeWatchStream(UInt64(stream))
    watches[stream] = nil
  }

  private func apply(_ kind: KVCommand.Kind, _ body: Bytes) -> Bytes {
    let command = KVCommand(kind: kind, origin: NodeID(1), request: 1, identity: nil, body: body)
    var outcomes = CommandResults()
    space.apply(
      CommandBatch(clusterMilliseconds: 0, wallTime: now, commands: [command]),
      respondingTo: NodeID(1), header: ResponseHeader(), into: &outcomes)
    return outcomes.buffer.take()
  }
}
