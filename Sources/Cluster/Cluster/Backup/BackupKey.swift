import Base
import ClusterCore
import CommandKit
import Cryptography
import EtcdAPI
import Linux
import StoreClient

/// The key with which this host encrypts backups that have no passphrase.
///
/// It is the cluster's backup key, which the first backup creates. A host that encrypts its store
/// uses that key instead, because it may be on another disk than the backups.
struct BackupKey {
  private let access: StoreClientFactory
  private let secret: Bytes
  private let list: BackupKeyList

  private static let storeKey = Bytes(BackupKeyList.storeKey)
  private static let timeout = Duration.seconds(2)
  static let exportAdvice =
    "run 'keelson backups export-key FILE' once, and keep FILE outside the cluster"

  /// Creates the cluster's key if it has none. This also works without a quorum.
  init(_ access: StoreClientFactory) async throws {
    self.access = access
    list = try await Self.updateList(access) { list in
      if list.keys.isEmpty { list.add(key: Hex.encode(SecureRandom.bytes(SymmetricKey.byteCount))) }
    }
    secret = try access.directory.storeKey() ?? Bytes(list.keys[0])
  }

  var passphrase: BackupPassphrase { BackupPassphrase(randomKey: secret) }
  var isExported: Bool { list.isExported(fingerprint: Self.fingerprint(of: secret)) }

  /// Returns whether this host's key has been exported, without creating one.
  static func isExported(_ access: StoreClientFactory) async throws -> Bool {
    let list = try await readStoredList(access).list.merging(readSavedList(access))
    let secret = try access.directory.storeKey() ?? list.keys.first.map { Bytes($0) }
    return secret.map { list.isExported(fingerprint: fingerprint(of: $0)) } ?? false
  }

  /// Throws unless the key has been exported, because a backup that leaves the cluster is useless
  /// after the loss of the only copies of its key.
  func requireExported() throws {
    guard !isExported else { return }
    throw CommandError(
      "this backup could not be restored after the loss of the cluster, because the key that "
        + "encrypts it has not been exported",
      advice: Self.exportAdvice + "; or use --passphrase-file FILE, or --plaintext")
  }

  /// Passes the keys, one on each line, to `write`, and then records the export.
  func export(to write: (Bytes) throws -> Void) async throws {
    let keys = [secret] + list.keys.map { Bytes($0) }.filter { $0 != secret }
    try write(Bytes(joining: keys.flatMap { [$0, "\n"] }))
    _ = try await Self.updateList(access) { list in
      for key in keys { list.markExported(fingerprint: Self.fingerprint(of: key)) }
    }
  }

  private static func fingerprint(of key: Bytes) -> String {
    Hex.encode(Digest.hash(Bytes(joining: ["fingerprint ", key]), .sha256).prefix(8))
  }

  /// Merges the store's list into this host's file, changes it, and writes it back to the store.
  /// A store that is unavailable gets the change at the next call.
  private static func updateList(
    _ access: StoreClientFactory, _ change: (inout BackupKeyList) -> Void
  ) async throws -> BackupKeyList {
    while true {
      let (stored, revision) = await readStoredList(access)
      let list = try access.directory.withFilesLocked {
        var list = stored.merging(try readSavedList(access))
        change(&list)
        try Files.update(access.directory.backupKeyFile, to: Bytes(list.text))
        return list.ownLines
      }
      guard let revision, list != stored else { return list }
      let write = TxnRequest(put: Bytes(list.text), at: storeKey, ifModRevision: revision)
      let result = try? await access.withStore(timeout: timeout) { try await $0.client.txn(write) }
      if result?.succeeded != false { return list }
    }
  }

  /// The revision is nil if the store is unavailable, or is a standalone store, which must contain
  /// only the user's keys.
  private static func readStoredList(_ access: StoreClientFactory) async
    -> (list: BackupKeyList, revision: Int64?)
  {
    let cluster = access.plan.token
    let request = RangeRequest(key: storeKey, serializable: true)
    guard !access.plan.isStoreOnly,
      let response = try? await access.withStore(
        timeout: timeout, { try await $0.client.range(request) })
    else { return (BackupKeyList("", cluster: cluster), nil) }
    let entry = response.kvs.first
    return (BackupKeyList(entry?.value.text ?? "", cluster: cluster), entry?.modRevision ?? 0)
  }

  private static func readSavedList(_ access: StoreClientFactory) throws -> BackupKeyList {
    let path = access.directory.backupKeyFile
    return BackupKeyList(
      Files.exists(path) ? try Files.read(path).text : "", cluster: access.plan.token)
  }
}

extension ClusterDirectory {
  var backupKeyFile: String { privateKeyFile("backup") }

  /// Returns all keys in this directory that may decrypt a backup, or nil if it has none.
  func localBackupKeys() throws -> BackupPassphrase? {
    let paths = ClusterLayout.backupKeys.map { "\(path)/\($0)" }.filter { Files.exists($0) }
    let files = try paths.flatMap { path -> [Bytes] in [try Files.read(path), "\n"] }
    return files.isEmpty ? nil : BackupPassphrase(contents: Bytes(joining: files))
  }
}
