import Base
import ClusterCore
import CommandKit
import EtcdAPI
import JSON
import StoreClient

/// The backup settings, and the store revision of their last change. The defaults have revision 0.
struct StoredBackupSettings {
  var settings = BackupSettings()
  var revision: Int64 = 0

  private static let key = Bytes(BackupSettings.key)

  /// Falls back to a serializable read if the store has no quorum, because backups are most
  /// important in that situation.
  init(from access: StoreClientFactory) async throws {
    let entry = try await access.withStore { store in
      var request = RangeRequest(key: Self.key)
      if let response = try? await store.client.range(request) { return response.kvs.first }
      request.serializable = true
      return try await store.client.range(request).kvs.first
    }
    guard let entry else { return }
    guard let settings = BackupSettings(try? JSONValue(parsing: entry.value)) else {
      throw CommandError(
        "cannot read the backup settings: the store key \(BackupSettings.key) is invalid",
        advice: "run 'keelson store del \(BackupSettings.key)', then 'keelson backups config'")
    }
    (self.settings, revision) = (settings, entry.modRevision)
  }

  /// Throws if the stored settings have changed since they were read.
  func save(to access: StoreClientFactory) async throws {
    let request = TxnRequest(
      put: Bytes(settings.json.text()), at: Self.key, ifModRevision: revision)
    let response = try await access.withStore { try await $0.client.txn(request) }
    guard response.succeeded else {
      throw CommandError(
        "cannot save the backup settings: another command has changed them",
        advice: "run this command again")
    }
  }
}
