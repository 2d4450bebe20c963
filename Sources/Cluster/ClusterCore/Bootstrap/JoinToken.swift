public import Base
public import JSON

/// The token with which a host joins: `ID.SECRET.PIN` in hexadecimal. The secret authenticates the
/// host to the cluster, and the pin authenticates the cluster to the host.
public struct JoinToken: Hashable, Sendable, LosslessStringConvertible {
  /// The token's ID, which is not secret.
  public let id: String
  public let secret: String
  /// The first 128 bits of the SHA-256 fingerprint of the CA that signs the bootstrap servers'
  /// certificates.
  public let pin: String

  private static let lengths = (id: 6, secret: 20, pin: 32)

  /// `nonce` and `fingerprint`, which is the CA's SHA-256, are in hexadecimal digits.
  init(nonce: String, fingerprint: String) {
    precondition(nonce.count >= Self.lengths.id + Self.lengths.secret, "the secret is random")
    id = String(nonce.prefix(Self.lengths.id))
    secret = String(nonce.dropFirst(Self.lengths.id).prefix(Self.lengths.secret))
    pin = String(fingerprint.prefix(Self.lengths.pin))
  }

  /// Parses a token, ignoring any spaces or line breaks from pasting.
  public init?(_ text: String) {
    let parts = text.lowercased().filter { !$0.isWhitespace }
      .split(byte: ".", omittingEmptySubsequences: false).map(String.init)
    guard parts.map(\.count) == [Self.lengths.id, Self.lengths.secret, Self.lengths.pin],
      parts.allSatisfy({ Hex.decode($0) != nil })
    else { return nil }
    (id, secret, pin) = (parts[0], parts[1], parts[2])
  }

  public var description: String { "\(id).\(secret).\(pin)" }

  public func matchesPinnedCA(fingerprint: String) -> Bool { fingerprint.hasPrefix(pin) }
}

/// The store's record of a join token. It has only a hash of the secret, so it cannot be used to
/// join.
public struct JoinTokenRecord: Hashable, Sendable {
  /// The SHA-256 of the secret.
  let digest: String
  /// The roles that a joining host may request.
  public let roles: HostRoles
  public let expiry: WallTime
  /// The host that the token replaces. Such a token admits no other name.
  public var replaced: ReplacedHost?

  /// The identity of a host at the time when its replacement was allowed. The replacement gets a
  /// new uid, so the token cannot be used again.
  public struct ReplacedHost: Hashable, Sendable {
    public let name: String
    /// Nil if no host had the name.
    public let uid: String?
  }

  /// The error for an unknown or expired token. It does not reveal whether the token exists.
  public static let unknownTokenMessage =
    "the join token is unknown or has expired; "
    + "run 'keelson token create' on a control plane host"

  /// Returns the reason why a secret with this digest does not grant the roles, or nil if it does.
  public func rejectionReason(
    to requestedRoles: HostRoles, digest presentedDigest: String, at now: WallTime
  ) -> String? {
    guard presentedDigest == digest, now < expiry else { return Self.unknownTokenMessage }
    if roles.isSuperset(of: requestedRoles) { return nil }
    return "the join token allows only the roles \(roles); "
      + "run 'keelson token create --roles \(requestedRoles)' on a control plane host"
  }
}

extension JoinTokenRecord {
  public init?(_ json: JSONValue?) {
    guard let digest = json?["digest"]?.string, let expiry = json?["endMilliseconds"]?.int64,
      let roles = json?["roles"]?.string.flatMap({ HostRoles($0) })
    else { return nil }
    self.init(digest: digest, roles: roles, expiry: WallTime(milliseconds: expiry))
    replaced = json?["replacedName"]?.string.map {
      ReplacedHost(name: $0, uid: json?["replacedUID"]?.string)
    }
  }

  public var json: JSONValue {
    [
      "digest": digest.json, "roles": roles.json, "endMilliseconds": expiry.milliseconds.json,
      "replacedName": (replaced?.name).json, "replacedUID": (replaced?.uid).json,
    ]
  }
}
