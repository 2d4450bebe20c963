import Base
import JSON

/// Authenticates an ID token of the OIDC issuer. `APIServer` verifies the signature once, and the
/// claims are validated on each request.
enum OIDCAuthentication {
  /// Larger tokens are ignored. Tokens with thousands of groups stay below this limit.
  private static let tokenBytesMax = 256 << 10

  /// Returns nil for a token that does not name this issuer.
  static func authenticate(
    _ token: String, _ issuer: OIDCKeyCache, _ exchange: RequestState, now: WallTime
  ) -> TokenAuthentication.Outcome? {
    if let claims = issuer[token] {
      do throws(OIDCSettings.InvalidTokenError) {
        return .user(try issuer.settings.user(of: claims, now: now), audiences: [])
      } catch {
        return .rejected(reason: error.reason)
      }
    }
    guard token.utf8.count <= tokenBytesMax else { return nil }
    let parts = token.utf8.split(separator: UInt8(ascii: "."), omittingEmptySubsequences: false)
    func decodeSegment(_ index: Int) -> JSONValue? {
      Base64.decodeURL(String(decoding: parts[index], as: UTF8.self))
        .flatMap { try? JSONValue(untrusted: $0) }
    }
    guard parts.count == 3, decodeSegment(1)?["iss"]?.string == issuer.settings.issuer else {
      return nil
    }
    guard let header = decodeSegment(0),
      issuer.settings.algorithms.contains(header["alg"]?.string ?? "")
    else { return .rejected(reason: "oidc: the token's algorithm is not allowed") }
    let keyID = header["kid"]?.string ?? ""
    let keys = issuer.keys.filter {
      keyID.isEmpty || (try? JSONValue(untrusted: $0))?["kid"]?.string == keyID
    }
    let verification = ShellRequest.check(token: token, keys: keys)
    if !keys.isEmpty, exchange.shellResponse(to: verification) == nil {
      return .verdict(.callShell(verification))
    }
    // The issuer may have a new key, possibly with the same key ID as an old one.
    let hasRefetched = issuer.lastFetchStart.map { $0 >= exchange.arrived.instant } ?? false
    guard hasRefetched || !issuer.canQueueRequest else { return .verdict(.awaitKeys) }
    let cause = issuer.failure.map { "; failed to fetch the keys: \($0)" } ?? ""
    return .rejected(reason: "oidc: the token is not signed by any of the issuer's keys" + cause)
  }
}
