import APIServerCore
import Base
import Cryptography
import EtcdAPI
import Linux
import StoreClient

/// Stores credentials temporarily, each under a random secret that only the client knows.
///
/// An entry's key is a hash of the secret, and its value is encrypted with a different hash of it.
/// The store and its backups therefore reveal neither the secret nor the credentials.
struct CredentialVault: Sendable {
  let prefix: String
  let store: StoreClient

  private static let entryBytesMax = 32 << 10

  /// Stores the credentials for `seconds`, and counts them against the `SessionQuota` of `owner`,
  /// which identifies the user. Throws 431 if they are too large.
  func put(
    _ credentials: DashboardCredentials, under secret: String, owner: String, for seconds: Int64
  ) async throws {
    let text = credentials.withLifetime(seconds: seconds, from: Machine.wallTime()).encoded
    guard text.count <= Self.entryBytesMax else {
      throw APIStatus(
        431, "", "credentials for the dashboard must not exceed \(Self.entryBytesMax) bytes")
    }
    let key = storeKey(of: secret)
    let sealed = Self.encryptionKey(of: secret).seal(text, context: key)
    let lease = try await store.leaseGrant(ttl: seconds).id
    let puts = [
      PutRequest(key: key, value: sealed, lease: lease),
      PutRequest(key: SessionQuota.key(owner: owner, lease: lease), value: Bytes(), lease: lease),
    ]
    _ = try await store.txn(TxnRequest(success: puts.map { RequestOp(request: .put($0)) }))
  }

  /// Returns nil for a secret that is unknown or has expired.
  func credentials(under secret: String) async throws -> DashboardCredentials? {
    let key = storeKey(of: secret)
    guard let entry = try await readKeyValue(at: key),
      let text = Self.encryptionKey(of: secret).open(entry.value, context: key),
      let credentials = DashboardCredentials(decoding: text),
      Machine.wallTime() < credentials.expiry
    else { return nil }
    return credentials
  }

  /// Returns true for exactly one of the concurrent callers, across all API servers.
  func remove(_ secret: String) async throws -> Bool {
    let request = DeleteRangeRequest(key: storeKey(of: secret), prevKv: true)
    guard let entry = try await store.deleteRange(request).prevKvs.first else { return false }
    _ = try await store.leaseRevoke(id: entry.lease)
    return true
  }

  /// Tries a serializable read first, so that the dashboard can still show a store that has lost
  /// quorum.
  private func readKeyValue(at key: Bytes) async throws -> KeyValue? {
    var request = RangeRequest(key: key)
    request.serializable = true
    if let entry = try await store.range(request).kvs.first { return entry }
    return try await store.get(key)
  }

  private func storeKey(of secret: String) -> Bytes {
    Bytes(prefix + Hex.encode(Digest.hash(Bytes("name:" + secret), .sha256)))
  }

  private static func encryptionKey(of secret: String) -> SymmetricKey {
    guard let key = SymmetricKey(Digest.hash(Bytes("seal:" + secret), .sha256)) else {
      preconditionFailure("a SHA-256 hash is as long as a key")
    }
    return key
  }
}
