import ClusterCore
import CommandKit

/// The backup settings as they apply on this host.
struct HostBackupSettings {
  /// The cluster's settings, without the destinations that must not be used now.
  private(set) var settings: BackupSettings
  /// Nil if the backups are plain text.
  private(set) var passphrase: BackupPassphrase?
  /// See `HostBackupStatus.needsKeyExport` and `awaitsKeyExport`.
  private(set) var needsKeyExport = false
  private(set) var awaitsKeyExport = false

  init(_ stored: BackupSettings, access: StoreClientFactory) async throws {
    settings = stored
    passphrase = stored.passphrase.map(BackupPassphrase.init(secret:))
    if stored.isPaused { (settings.directory, settings.s3) = (nil, nil) }
    guard stored.usesBackupKey else { return }
    let key = try await BackupKey(access)
    passphrase = key.passphrase
    guard !key.isExported else { return }
    // Otherwise, backups that nobody can decrypt would replace the earlier ones there.
    (needsKeyExport, awaitsKeyExport) = (true, settings.leavesCluster)
    (settings.directory, settings.s3) = (nil, nil)
  }

  /// Throws if the store may be encrypted, but the backup would have its key beside it. A host
  /// without a member has no store encryption key, so it queries the store hosts.
  func requireEncryptionIfStoreEncrypted(_ access: StoreClientFactory) async throws {
    guard settings.usesBackupKey, access.plan.members.isEmpty else { return }
    let plan = access.plan
    let endpoint = HealthEndpoint(directory: access.directory, loop: access.loop)
    let hosts = try await plan.otherServers(with: .store).concurrentMap {
      await endpoint.fetchHealth($0, plan: plan)
    }
    let reports = hosts.compactMap(\.report)
    guard reports.isEmpty || reports.contains(where: \.encryptsStore) else { return }
    throw CommandError(
      reports.isEmpty
        ? "no store host reports whether the store is encrypted"
        : "the store is encrypted at rest, but this host has no key with which to encrypt a backup "
          + "as securely",
      advice: "run 'keelson backups config --passphrase-file FILE'")
  }
}

extension BackupSettings {
  static func warnBackupsArePaused() { printError("Warning: \(pauseMessage); \(pauseFix)") }
}
