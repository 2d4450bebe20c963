import Base
import EtcdAPI
import EventLoop
import Protobuf
import StoreClientCore

/// Knows which task waits for which call, watch or renewal of a client. Only the loop's thread uses
/// it.
final class TaskDesk {
  private var shell: ClientShell?
  private var calls: [StoreCallID: Inbox<Bytes>] = [:]
  private var renewals: [StoreCallID: Inbox<LeaseKeepAliveResponse>] = [:]
  private var watches: [StoreWatchID: Inbox<WatchBatch>] = [:]
  /// Asked for before the watch began.
  private var owedProgress: Set<StoreWatchID> = []

  init(
    _ configuration: ClientCore.Configuration, connections: ConnectionTable, loop: EventLoop
  ) {
    shell = ClientShell(configuration, connections: connections, loop: loop) {
      [weak self] report in
      self?.hear(report)
    }
  }

  func close() { shell?.end() }

  func requestProgress(_ id: StoreWatchID) {
    if watches[id] == nil {
      owedProgress.insert(id)
    } else {
      shell?.take(.requestProgress(id))
    }
  }

  // MARK: - What tasks begin

  func owner(of id: StoreCallID, _ request: UnaryRequest) -> Inbox<Bytes>.Owner {
    Inbox.Owner(
      begin: { [self] inbox in
        calls[id] = inbox
        shell?.take(.call(id, request))
      },
      cancel: { [self] in
        calls[id] = nil
        shell?.cancel(.cancelCall(id))
      })
  }

  func owner(
    of id: StoreCallID, renewing lease: Int64
  ) -> Inbox<LeaseKeepAliveResponse>.Owner {
    Inbox.Owner(
      begin: { [self] inbox in
        renewals[id] = inbox
        shell?.take(.keepAlive(id, lease: lease))
      },
      cancel: { [self] in
        renewals[id] = nil
        shell?.cancel(.cancelCall(id))
      })
  }

  func owner(of id: StoreWatchID, _ request: WatchCreateRequest) -> Inbox<WatchBatch>.Owner {
    Inbox.Owner(
      begin: { [self] inbox in
        watches[id] = inbox
        shell?.take(.watch(id, request))
        if owedProgress.remove(id) != nil { shell?.take(.requestProgress(id)) }
      },
      cancel: { [self] in
        watches[id] = nil
        shell?.cancel(.cancelWatch(id))
      },
      hold: { [self] isHeld in shell?.setPaused(isHeld, id) })
  }

  // MARK: - What they hear

  private func hear(_ report: ClientCore.Report) {
    switch report {
    case .answered(let id, _, let result):
      if let inbox = calls.removeValue(forKey: id) {
        inbox.take(result)
      } else if let inbox = renewals[id] {
        renewed(id, inbox, result)
      }
    case .delivered(let id, let result):
      guard let inbox = watches[id] else { return }
      if case .failure = result { watches[id] = nil }
      inbox.take(result)
    }
  }

  private func renewed(
    _ id: StoreCallID, _ inbox: Inbox<LeaseKeepAliveResponse>, _ result: Result<Bytes, StoreError>
  ) {
    do throws(StoreError) {
      let answer = try result.get()
      do throws(ProtobufError) {
        inbox.take(.success(try LeaseKeepAliveResponse(decoding: answer)))
      } catch {
        throw .malformedResponse(error)
      }
    } catch {
      renewals[id] = nil
      inbox.take(.failure(error))
    }
  }
}
