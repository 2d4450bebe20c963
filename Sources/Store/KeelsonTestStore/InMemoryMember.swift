import Base
import EtcdAPI
import EventLoop
import KVStore
import Linux
import Protobuf
import StoreClient
import StoreClientCore

/// The connector of a client whose only member is in memory.
struct InMemoryConnector: MemberConnector, Sendable {
  private let member: LoopBound<InMemoryMember>

  init(loop: EventLoop) {
    member = LoopBound(on: loop) { InMemoryMember(loop: loop) }
  }

  func connect(to endpoint: StoreEndpoint) -> any MemberConnection { member.value }
}

/// An in-memory member that applies requests directly to a key space, without Raft or a disk.
private final class InMemoryMember: MemberConnection {
  private unowned let loop: EventLoop
  private let start = Machine.now()
  private var keySpace = KeySpace()
  private var watches: [UInt64: (StreamEvent) -> Void] = [:]
  private var lastID: UInt64 = 0
  private var expiryTimer: LoopTimer?

  private static let id = NodeID(1)

  init(loop: EventLoop) {
    self.loop = loop
  }

  private var header: ResponseHeader { ResponseHeader(revision: keySpace.revision) }
  private var milliseconds: UInt64 { UInt64((Machine.now() - start).milliseconds) }

  // MARK: - Calls

  func call(
    _ method: MethodPath, _ request: Bytes, token: String?, timeout: Duration,
    completion: @escaping (Result<Bytes, CallFailure>) -> Void
  ) -> any MemberStream {
    let stream = InMemoryStream()
    loop.submitLocally { [self] in
      guard !stream.isCancelled else { return }
      do throws(EtcdStatus) {
        completion(.success(try respond(to: method, request)))
      } catch {
        completion(.failure(.status(error)))
      }
    }
    return stream
  }

  private func respond(to method: MethodPath, _ body: Bytes) throws(EtcdStatus) -> Bytes {
    guard body.count <= Limits.requestBytesMax else { throw .requestTooLarge }
    do throws(KVError) {
      switch method {
      case .range:
        var buffer = ByteBuffer()
        try keySpace.writeRangeResponse(
          RequestValidator.decodeValidRange(body), identity: nil, header: header, into: &buffer)
        return buffer.take()
      case .put: return try applyCommand(.put, RequestValidator.decodeValidPut(body).encoded)
      case .deleteRange:
        return try applyCommand(.deleteRange, RequestValidator.decodeValidDeleteRange(body).encoded)
      case .txn:
        return try applyCommand(.transaction, RequestValidator.decodeValidTransaction(body).encoded)
      case .leaseGrant:
        lastID += 1
        let grant = try RequestValidator.prepareLeaseGrant(body, ttlMin: 2, chosenID: Int64(lastID))
        return try applyCommand(.leaseGrant, grant.encoded)
      case .leaseRevoke: return try applyCommand(.leaseRevoke, body)
      case .leaseKeepAlive: return try applyCommand(.leaseRenew, body)
      default: break
      }
    } catch {
      throw error.status
    }
    throw EtcdStatus(code: 12, text: "the in-memory store does not serve \(method.rawValue)")
  }

  private func applyCommand(_ kind: KVCommand.Kind, _ body: Bytes) throws(KVError) -> Bytes {
    let outcomes = apply([
      KVCommand(kind: kind, origin: Self.id, request: 0, identity: nil, body: body)
    ])
    switch outcomes.items[0].result {
    case .response(let range): return outcomes.buffer.bytes[range]
    case .rejected(let error): throw error
    }
  }

  /// Applies a batch of commands. An empty batch only expires leases.
  @discardableResult private func apply(_ commands: [KVCommand]) -> CommandResults {
    var outcomes = CommandResults()
    let batch = CommandBatch(
      clusterMilliseconds: milliseconds, wallTime: Machine.wallTime(), commands: commands)
    keySpace.apply(batch, respondingTo: Self.id, header: header, into: &outcomes)
    if let timer = expiryTimer.take() { loop.cancel(timer) }
    if let expiry = keySpace.nextLeaseExpiryMilliseconds {
      let delay = Duration.milliseconds(min(expiry - min(expiry, milliseconds), 60_000) + 1)
      expiryTimer = loop.schedule(after: delay) { [weak self] in
        self?.expiryTimer = nil
        self?.apply([])
      }
    }
    loop.submitLocally { [self] in notifyWatches(WatchOutput()) }
    return outcomes
  }

  // MARK: - Watches

  func openStream(
    _ method: MethodPath, _ first: Bytes, token: String?, handler: @escaping (StreamEvent) -> Void
  ) -> any MemberStream {
    lastID += 1
    let (number, stream) = (lastID, InMemoryStream())
    watches[number] = handler
    stream.onMessage = { [self] message in loop.submitLocally { self.receive(message, on: number) }
    }
    stream.onCancel = { [self] in
      watches[number] = nil
      keySpace.closeWatchStream(number)
    }
    stream.send(first)
    return stream
  }

  private func receive(_ message: Bytes, on stream: UInt64) {
    guard watches[stream] != nil, let request = try? WatchRequest(decoding: message) else { return }
    var output = WatchOutput()
    keySpace.handleWatchRequest(
      stream: stream, request: request, identity: nil, now: Machine.now(), header: header,
      into: &output)
    notifyWatches(output)
  }

  private func notifyWatches(_ pendingOutput: WatchOutput) {
    var output = pendingOutput
    while keySpace.deliverWatchEvents(
      bytesMax: 1 << 20, now: Machine.now(), progressPeriod: .seconds(600), header: header,
      into: &output)
    {}
    let bytes = output.buffer.take()
    for item in output.items { watches[item.stream]?(.message(bytes[item.bytes])) }
  }
}

private final class InMemoryStream: MemberStream {
  var onMessage: (Bytes) -> Void = { _ in }
  var onCancel: () -> Void = {}
  private(set) var isCancelled = false

  func send(_ message: Bytes) { onMessage(message) }

  /// There is no flow control: the whole history is in memory anyway.
  func pause() {}
  func resume() {}

  func cancel() {
    isCancelled = true
    onCancel()
  }
}
