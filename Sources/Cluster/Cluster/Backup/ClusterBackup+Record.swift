import Base
import ClusterCore
import CommandKit
import EtcdAPI
import JSON
import StoreClient

extension ClusterBackup {
  /// Records a manual or restored backup for `keelson status`. It uses a separate store key, so
  /// that it neither delays the next scheduled backup nor hides the failure of one.
  func recordManualBackup(_ archive: BackupArchive) async {
    // A standalone store must contain only the user's keys.
    guard !plan.isStoreOnly else { return }
    let (host, time) = (plan.hostName, archive.manifest.created)
    var record = HostBackupStatus(host: host, interval: nil, since: time)
    record.lastSuccess = HostBackupStatus.Success(
      time: time, location: archive.name, sizeBytes: Int64(clamping: archive.sizeBytes),
      omittedVolumes: archive.omittedVolumes)
    let put = PutRequest(
      key: Bytes(HostBackupStatus.key(of: host) + "/manual"), value: Bytes(record.json.text()))
    do {
      _ = try await access.withStore(timeout: .seconds(2)) { try await $0.client.put(put) }
    } catch {
      printError(
        "Warning: the backup is complete, but it cannot be recorded in the store: \(error)")
    }
  }
}
