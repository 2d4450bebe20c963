import Base
import Cryptography
import JSON
import KVStore

/// Issues authentication tokens and maps them to users.
///
/// Simple and JWT tokens are both JWTs with etcd's claims. A simple token is signed with the
/// store's own secret, so every member accepts it, and each use extends its lifetime on that
/// member. For each request, the key space checks that the user's password has not changed.
struct StoreAuthTokens {
  struct Issuer: Sendable {
    fileprivate let key: TokenKey?
    fileprivate let lifetime: Duration

    /// Returns nil if this member has only the public key.
    func token(for user: Bytes, revision: UInt64, at now: WallTime) -> String? {
      let claims: JSONValue = [
        "username": .string(user.text), "revision": .number(JSONNumber(revision)),
        "exp": .number(JSONNumber((now.milliseconds + lifetime.milliseconds + 999) / 1_000)),
      ]
      return key?.signToken(claims: Bytes(claims.text()))
    }
  }

  private struct VerifiedToken {
    let user: ClientIdentity.User
    /// The expiry time, in wall-clock milliseconds.
    var expiry: Int64
  }

  /// The cache size at which expired tokens are evicted. If that frees too few, the cache is
  /// cleared.
  private static let verifiedMax = 65_536

  private let configuredKey: TokenKey?
  private let lifetime: Duration
  private var verified: [Bytes: VerifiedToken] = [:]

  /// `key` is the JWT key, or nil for simple tokens.
  init(key: TokenKey?, lifetime: Duration) {
    configuredKey = key
    self.lifetime = lifetime
  }

  func issuer(secret: Bytes) -> Issuer { Issuer(key: signingKey(secret), lifetime: lifetime) }

  /// Returns the user of a `token` or `authorization` field.
  mutating func user(
    of field: Bytes, secret: @autoclosure () -> Bytes, at now: WallTime
  ) -> ClientIdentity.User {
    let token = field.hasPrefix("Bearer ") ? field.dropFirst(7) : field
    if verified[token] == nil, let newlyVerified = verify(token, secret: secret(), at: now) {
      if verified.count >= Self.verifiedMax {
        verified = verified.filter { $0.value.expiry > now.milliseconds }
        if verified.count > Self.verifiedMax / 2 { verified = [:] }
      }
      verified[Bytes(token.array)] = newlyVerified
    }
    guard let index = verified.index(forKey: token),
      verified.values[index].expiry > now.milliseconds
    else { return .invalidToken }
    if configuredKey == nil {
      verified.values[index].expiry = now.milliseconds + lifetime.milliseconds
    }
    return verified.values[index].user
  }

  private func verify(_ token: Bytes, secret: Bytes, at now: WallTime) -> VerifiedToken? {
    guard let text = signingKey(secret)?.verifiedClaims(of: token),
      let claims = try? JSONValue(parsing: text), let name = claims["username"]?.string,
      let revision = claims["revision"].flatMap(Self.doubleValue), revision >= 1
    else { return nil }
    // Like etcd, accept an externally issued token without an `exp` claim.
    guard let expiry = claims["exp"].map(Self.doubleValue) ?? .infinity,
      let start = claims["nbf"].map(Self.doubleValue) ?? 0,
      start * 1_000 <= Double(now.milliseconds)
    else { return nil }
    return VerifiedToken(
      user: .token(name: Bytes(name), revision: UInt64(min(revision, 0x1p62))),
      expiry: Int64(min(max(expiry * 1_000, 0), 0x1p62)))
  }

  private static func doubleValue(_ value: JSONValue) -> Double? {
    if case .number(let number) = value { number.double } else { nil }
  }

  private func signingKey(_ secret: Bytes) -> TokenKey? {
    guard configuredKey == nil, !secret.isEmpty else { return configuredKey }
    return SignatureAlgorithm("HS256").map { TokenKey($0, secret: secret) }
  }
}
