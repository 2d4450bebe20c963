import Base
import EtcdAPI
import Informers

/// The store's keys under `/history/`, which all API servers share.
struct SharedHistoryKeys {
  static let secretKey: Bytes = "/history/key"

  var informer = Informer("/history/")
  var secret: Bytes
  fileprivate(set) var isSecretStored = false
  private(set) var purges: [Bytes: PurgeRequest] = [:]
  /// The revision of the last purge that may not have been applied; 0 if there is none.
  var unappliedRevision: Int64 = 0
  fileprivate var listCall: StoreCallID?
  fileprivate var creationCall: StoreCallID?

  init(secret: Bytes) { self.secret = secret }

  mutating func reapplyPurges() { unappliedRevision = purges.values.map(\.revision).max() ?? 0 }

  fileprivate mutating func add(_ purge: PurgeRequest) {
    purges[purge.key] = purge
    unappliedRevision = max(unappliedRevision, purge.revision)
  }
}

extension HistoryRecorder {
  mutating func handleSharedKeys(_ event: StoreEvent) {
    switch event {
    case .delivered(let id, let delivery) where id == shared.informer.watch:
      performInformerAction(shared.informer.handle(delivery, now: now.instant, random: &random))
    case .completed(let id, let result) where id == shared.listCall:
      performInformerAction(shared.informer.handle(result, now: now.instant, random: &random))
    case .completed(let id, let result) where id == shared.creationCall:
      if case .txn = result { return }
      // Restart the informer. It lists again after a delay, which retries creating the key.
      if let watch = shared.informer.watch { effects.append(.store(.cancelWatch(watch))) }
      _ = shared.informer.handle(.ended(.stopped), now: now.instant, random: &random)
      handleFailure(result.failureReason)
    case .delivered, .completed: break
    }
  }

  mutating func performInformerAction(_ next: Informer.Action) {
    switch next {
    case .list(let request): shared.listCall = callStore(.range(request))
    case .listed(let found):
      let watch = StoreWatchID(nextSequenceNumber())
      effects.append(.store(.watch(watch, shared.informer.startWatch(watch))))
      for stored in found { applySharedKey(stored) }
      if !found.contains(where: { $0.key == SharedHistoryKeys.secretKey }) { storeSecret() }
    case .changed(let changes):
      for change in changes {
        if let stored = change.value {
          applySharedKey(stored)
        } else if change.key == SharedHistoryKeys.secretKey {
          storeSecret()
        }
      }
    case .requestProgress(let watch): effects.append(.store(.requestProgress(watch)))
    case .pause(let status):
      handleFailure((status.map(StoreResult.rejected) ?? .unknown).failureReason)
    }
  }

  private mutating func applySharedKey(_ stored: KeyValue) {
    if let purge = PurgeRequest(stored) { shared.add(purge) }
    guard stored.key == SharedHistoryKeys.secretKey else { return }
    if stored.value != shared.secret || !shared.isSecretStored { closeLog() }
    (shared.secret, shared.isSecretStored) = (Bytes(stored.value.array), true)
  }

  /// Stores the key unless another API server already has. This also restores a deleted key.
  private mutating func storeSecret() {
    let key = SharedHistoryKeys.secretKey
    let request = TxnRequest(
      compare: [Compare(target: .create, key: key, targetUnion: .createRevision(0))],
      success: [RequestOp(request: .put(PutRequest(key: key, value: shared.secret)))])
    shared.creationCall = callStore(.txn(request))
  }
}
