import Base
import ClusterCore
import EtcdAPI
import JSON
import StoreClient

/// Reads and updates the `VolumeBackupRun` in the store during one scheduled backup. Store errors
/// are ignored, because a backup is most important when the store is failing, and a duplicate
/// backup does little harm.
final class VolumeBackupRunStore {
  private(set) var last: VolumeBackupRun?
  private let access: StoreClientFactory
  private var revision: Int64 = 0
  private var ownRun: VolumeBackupRun?

  private static let key = Bytes(VolumeBackupRun.key)

  init(from access: StoreClientFactory) async {
    self.access = access
    let entry = try? await access.withStore { try await $0.client.get(Self.key) }
    guard let entry else { return }
    (last, revision) = (VolumeBackupRun(try? JSONValue(parsing: entry.value)), entry.modRevision)
  }

  /// Returns false if another host has started a backup since the last run was read.
  func tryBeginRun(at now: WallTime) async -> Bool {
    let run = VolumeBackupRun(
      host: access.plan.hostName, started: now, after: last,
      hostCount: access.plan.otherServers(with: .controlPlane).count + 1)
    guard let response = await compareAndSwap(with: run.json) else { return true }
    if response.succeeded { (ownRun, revision) = (run, response.header?.revision ?? 0) }
    return response.succeeded
  }

  /// Marks the run as finished or, after a failure, reverts it so that another host retries.
  func recordResult(hasSucceeded: Bool) async {
    guard var ownRun else { return }
    ownRun.isFinished = true
    _ = await compareAndSwap(with: hasSucceeded ? ownRun.json : last?.json ?? [:])
  }

  private func compareAndSwap(with value: JSONValue) async -> TxnResponse? {
    let request = TxnRequest(put: Bytes(value.text()), at: Self.key, ifModRevision: revision)
    return try? await access.withStore { try await $0.client.txn(request) }
  }
}
