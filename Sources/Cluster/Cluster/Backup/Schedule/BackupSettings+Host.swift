import ClusterCore
import CommandKit

extension BackupSettings {
  var format: BackupSeries.Format { passphrase == nil ? .archive : .encryptedArchive }
  var backupPassphrase: BackupPassphrase? { passphrase.map(BackupPassphrase.init(secret:)) }

  static func warnBackupsArePaused() { printError("Warning: \(pauseMessage); \(pauseFix)") }

  /// Returns the settings that apply on this host. The passphrase defaults to the store encryption
  /// key, so that a backup does not expose the contents of an encrypted store.
  func effectiveSettings(in directory: ClusterDirectory) throws -> BackupSettings {
    var settings = self
    settings.passphrase = try passphrase ?? directory.storeKey()
    if isPaused { (settings.directory, settings.s3) = (nil, nil) }
    return settings
  }

  /// Throws if the backup would be unencrypted although the store may be encrypted. A host without
  /// a member has no store encryption key, so it queries the store hosts.
  func requireEncryptionIfStoreEncrypted(_ access: StoreClientFactory) async throws {
    guard passphrase == nil, access.plan.members.isEmpty else { return }
    let plan = access.plan
    let endpoint = HealthEndpoint(directory: access.directory, loop: access.loop)
    let hosts = try await plan.otherServers(with: .store).concurrentMap {
      await endpoint.fetchHealth($0, plan: plan)
    }
    let reports = hosts.compactMap(\.report)
    guard reports.isEmpty || reports.contains(where: \.encryptsStore) else { return }
    throw CommandError(
      reports.isEmpty
        ? "no store host reports whether the store is encrypted, and this backup would be plain"
        : "the store is encrypted at rest, but this host has no key with which to encrypt a backup",
      advice: "run 'keelson backups config --passphrase-file FILE'")
  }
}
