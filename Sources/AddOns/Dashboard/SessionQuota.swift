import APIServerCore
import Base
import Cryptography
import EtcdAPI
import StoreClient

/// Limits the number of sign-in links and sessions, so that a user without any permissions can
/// neither fill the store nor keep others from signing in.
///
/// Each link and session is counted by a key under `/page/owners/<owner>/`, which has an empty
/// value and the same lease. An owner is one user, or all service accounts of one namespace.
struct SessionQuota: Sendable {
  let store: StoreClient

  /// The number of hexadecimal digits in the identifier of a session's owner.
  static let ownerLength = 16
  private static let prefix = "/page/owners/"
  private static let entriesMax: Int64 = 8192
  /// The divisor that gives one owner's limit from the number of free entries. The limit is about
  /// 480 entries in an idle cluster.
  private static let shareDivisor: Int64 = 16

  /// Returns the ID of the quota owner for the user's sign-in links and sessions. Throws 429 if
  /// that owner's quota is exhausted.
  func checkQuotaAndGetOwnerID(_ user: UserInfo) async throws -> String {
    // All service accounts of a namespace count as one owner, because a team can create any number
    // of them.
    let namespace = user.name.removingPrefix("system:serviceaccount:")?.split(atFirst: ":")?.before
    let name =
      namespace.map { "the service accounts of the namespace \($0)" } ?? "the user \(user.name)"
    let owner = String(Hex.encode(Digest.hash(Bytes(name), .sha256)).prefix(Self.ownerLength))
    let own = try await countKeys(Self.prefix + owner + "/")
    let others = user.groups.contains("system:masters") ? 0 : try await countKeys(Self.prefix) - own
    guard own * Self.shareDivisor < Self.entriesMax - others - own else {
      throw APIStatus(
        429, "TooManyRequests",
        "\(own) dashboard sessions and sign-in links belong to \(name), which is the limit; "
          + "sign out, or wait until some expire")
    }
    return owner
  }

  /// Returns the store key that counts a sign-in link or a session against the quota of `owner`.
  static func key(owner: String, lease: Int64) -> Bytes { Bytes("\(prefix)\(owner)/\(lease)") }

  private func countKeys(_ prefix: String) async throws -> Int64 {
    var request = RangeRequest(prefix: Bytes(prefix))
    request.countOnly = true
    return try await store.range(request).count
  }
}
