import Base
import ClusterCore
import CommandKit
import Cryptography
import EtcdAPI
import JSON
import StoreClient

/// The cluster settings as stored in the store. They contain registry credentials, so they are
/// encrypted with the key that only control plane hosts have.
struct EncryptedClusterSettings: Hashable, Sendable {
  let id: String
  private let sealed: Bytes

  private static let context = Bytes("settings")

  init(_ settings: ClusterSettings, keyIn directory: ClusterDirectory) throws {
    id = settings.id
    sealed = try SymmetricKey.requireClusterKey(in: directory)
      .seal(Bytes(settings.json.text()), context: Self.context)
  }

  init?(_ json: JSONValue?) {
    guard let id = json?["id"]?.string, let sealed = json?["sealed"]?.string.flatMap(Base64.decode)
    else { return nil }
    (self.id, self.sealed) = (id, sealed)
  }

  var json: JSONValue { ["id": .string(id), "sealed": .string(Base64.encode(sealed))] }

  func decrypted(in directory: ClusterDirectory) throws -> ClusterSettings {
    let key = try SymmetricKey.requireClusterKey(in: directory)
    guard let text = key.open(sealed, context: Self.context),
      let settings = ClusterSettings(try? JSONValue(parsing: text))
    else {
      throw CommandError(
        "cannot decrypt the cluster settings with \(directory.clusterKey)",
        advice: "copy that file from another control plane host")
    }
    return settings
  }
}

extension ClusterRecords {
  var settingsRollout: SettingsRollout {
    SettingsRollout(
      id: settings?.id ?? "", hosts: hostList, reports: reports, lockHolder: settingsLockHolder)
  }
}

extension HostStore {
  /// The TTL of the settings lock, which releases the lock if its holder fails.
  private static let settingsLockSeconds: Int64 = 300

  /// Stores changed settings under a new id, which makes every host apply them.
  func updateSettings(
    keyIn directory: ClusterDirectory, _ change: (inout ClusterSettings) throws -> Void
  )
    async throws
  {
    while true {
      let records = try await records()
      var settings = try records.settings?.decrypted(in: directory) ?? ClusterSettings()
      try change(&settings)
      settings.id = Hex.encode(SecureRandom.bytes(8))
      let value = Bytes(try EncryptedClusterSettings(settings, keyIn: directory).json.text())
      let put = RequestOp(request: .put(PutRequest(key: ClusterRecords.settingsKey, value: value)))
      if try await commit([put], ifUnchangedSince: records) { return }
    }
  }

  /// Takes the settings lock for a host, and returns the settings that its roles need. Returns nil
  /// if another host has the lock or has failed.
  func lockSettings(for host: Host, keyIn directory: ClusterDirectory) async throws
    -> ClusterSettings?
  {
    while true {
      let records = try await records()
      guard records.settingsRollout.mayStart(host),
        let settings = try records.settings?.decrypted(in: directory)
      else { return nil }
      let lease = try await client.leaseGrant(ttl: Self.settingsLockSeconds).id
      let put = PutRequest(
        key: ClusterRecords.settingsLockKey, value: Bytes(host.uid), lease: lease)
      if try await commit([RequestOp(request: .put(put))], ifUnchangedSince: records) {
        return settings.limited(to: host.roles)
      }
    }
  }

  /// Stores a host's report, and releases the settings lock if that host has it.
  func save(_ report: HostAgentReport, of host: Host) async throws {
    let lock = ClusterRecords.settingsLockKey
    let put = HostRecords.Write.putReport(uid: host.uid, report).operations
    let isHolder = Compare(target: .value, key: lock, targetUnion: .value(Bytes(host.uid)))
    _ = try await client.txn(
      TxnRequest(compare: [isHolder], success: put + [.delete(lock)], failure: put))
  }
}
