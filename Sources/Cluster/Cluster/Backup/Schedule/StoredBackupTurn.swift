import Base
import ClusterCore
import EtcdAPI
import JSON
import StoreClient

/// One run's view of the `BackupTurn` in the store. Errors of the store are ignored, because a
/// backup matters most when the store is failing, and a second backup does little harm.
struct StoredBackupTurn {
  private(set) var last: BackupTurn?
  private let access: StoreAccess
  private var revision: Int64 = 0
  private var own: BackupTurn?

  private static let key = Bytes(BackupTurn.key)

  init(access: StoreAccess) {
    self.access = access
  }

  mutating func read() async {
    guard let store = try? HostStore(access.client()),
      let entry = try? await store.closing({ try await store.client.get(Self.key) })
    else { return }
    (last, revision) = (BackupTurn(try? JSONValue(parsing: entry.value)), entry.modRevision)
  }

  /// Returns false if another host has started a backup since `read`.
  mutating func begin(at now: WallTime) async -> Bool {
    let turn = BackupTurn(
      host: access.plan.hostName, started: now, after: last,
      hostCount: access.plan.others(with: .controlPlane).count + 1)
    guard let response = await replace(with: turn.json) else { return true }
    if response.succeeded { (own, revision) = (turn, response.header?.revision ?? 0) }
    return response.succeeded
  }

  /// After a failure, the previous turn counts again, so that another host tries.
  func finish(hasSucceeded: Bool) async {
    guard var own else { return }
    own.isFinished = true
    _ = await replace(with: hasSucceeded ? own.json : last?.json ?? [:])
  }

  private func replace(with value: JSONValue) async -> TxnResponse? {
    let put = PutRequest(key: Self.key, value: Bytes(value.text()))
    let request = TxnRequest(
      compare: [Compare(target: .mod, key: Self.key, targetUnion: .modRevision(revision))],
      success: [RequestOp(request: .put(put))])
    guard let store = try? HostStore(access.client()) else { return nil }
    return try? await store.closing { try await store.client.txn(request) }
  }
}
