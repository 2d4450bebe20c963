import Base
import EtcdAPI
import EventLoop
import Protobuf
import StoreClientCore

/// Routes the results of a client's calls, watches and lease renewals to the waiting tasks. Used
/// only on the event loop's thread.
final class ClientTaskDispatcher {
  private var runner: ClientCoreRunner?
  private var calls: [StoreCallID: ResultQueue<Bytes>] = [:]
  private var renewals: [StoreCallID: ResultQueue<LeaseKeepAliveResponse>] = [:]
  private var watches: [StoreWatchID: ResultQueue<WatchBatch>] = [:]
  /// The watches for which progress was requested before they started.
  private var pendingProgressRequests: Set<StoreWatchID> = []

  init(_ configuration: ClientCore.Configuration, connections: ConnectionTable, loop: EventLoop) {
    runner = ClientCoreRunner(configuration, connections: connections, loop: loop) {
      [weak self] report in
      self?.handle(report)
    }
  }

  func close() { runner?.cancelAll() }

  func requestProgress(_ id: StoreWatchID) {
    if watches[id] == nil {
      pendingProgressRequests.insert(id)
    } else {
      runner?.handle(.requestProgress(id))
    }
  }

  // MARK: - Producers

  func makeResultProducer(of id: StoreCallID, _ request: UnaryRequest)
    -> ResultQueue<Bytes>.Producer
  {
    ResultQueue.Producer(
      start: { [self] inbox in
        calls[id] = inbox
        runner?.handle(.call(id, request))
      },
      cancel: { [self] in
        calls[id] = nil
        runner?.cancel(.cancelCall(id))
      })
  }

  func makeResultProducer(
    of id: StoreCallID, renewing lease: Int64
  ) -> ResultQueue<LeaseKeepAliveResponse>.Producer {
    ResultQueue.Producer(
      start: { [self] inbox in
        renewals[id] = inbox
        runner?.handle(.keepAlive(id, lease: lease))
      },
      cancel: { [self] in
        renewals[id] = nil
        runner?.cancel(.cancelCall(id))
      })
  }

  func makeResultProducer(of id: StoreWatchID, _ request: WatchCreateRequest)
    -> ResultQueue<WatchBatch>.Producer
  {
    ResultQueue.Producer(
      start: { [self] inbox in
        watches[id] = inbox
        runner?.handle(.watch(id, request))
        if pendingProgressRequests.remove(id) != nil { runner?.handle(.requestProgress(id)) }
      },
      cancel: { [self] in
        watches[id] = nil
        runner?.cancel(.cancelWatch(id))
      }, setPaused: { [self] isPaused in runner?.setPaused(isPaused, id) })
  }

  // MARK: - Results

  private func handle(_ report: ClientCore.CallerNotification) {
    switch report {
    case .responded(let id, _, let result):
      if let inbox = calls.removeValue(forKey: id) {
        inbox.deliver(result)
      } else if let inbox = renewals[id] {
        let renewal = result.flatMap { bytes in
          Result { () throws(ProtobufError) in try LeaseKeepAliveResponse(decoding: bytes) }
            .mapError(StoreError.malformedResponse)
        }
        if case .failure = renewal { renewals[id] = nil }
        inbox.deliver(renewal)
      }
    case .delivered(let id, let result):
      guard let inbox = watches[id] else { return }
      if case .failure = result { watches[id] = nil }
      inbox.deliver(result)
    }
  }
}
