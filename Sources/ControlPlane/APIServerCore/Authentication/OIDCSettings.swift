public import Base
import CEL
import JSON

/// Specifies which tokens of an OpenID Connect issuer are accepted, and how they map to users. It
/// comes from a `jwt` entry of an `AuthenticationConfiguration`, or from the `--oidc-*` flags.
public struct OIDCSettings: Equatable, Sendable {
  public var keySource: KeySource
  /// A token must have one of these audiences.
  public var audiences: [String]
  public var algorithms = ["RS256"]
  public var requiredClaims: [String: String] = [:]
  public var username: ClaimMapping
  /// If it is nil, users get no groups from the issuer.
  public var groups: ClaimMapping?
  var uid: ClaimMapping?
  var extra: [ExtraMapping] = []
  var claimRules: [Rule] = []
  var userRules: [Rule] = []

  /// The location of an issuer's signing keys.
  public struct KeySource: Equatable, Sendable {
    /// The issuer's URL, exactly as it appears in the `iss` claim.
    public let issuer: String
    /// The URL of the discovery document.
    var discoveryURL: String
    /// The PEM CA bundle for the issuer's servers. If it is empty, the system roots are used.
    public var caBundle = Bytes()
    /// A JWK Set file (RFC 7517) with the keys. If it is nil, the keys are fetched from the issuer.
    public var file: String?
  }

  /// The source of one attribute of a user.
  public enum ClaimMapping: Equatable, Sendable {
    case claim(String, prefix: String)
    case expression(AuthenticationExpression)
  }

  struct ExtraMapping: Equatable, Sendable {
    let key: String
    let values: AuthenticationExpression
  }

  /// A condition that must be true, and the message for a token that violates it.
  struct Rule: Equatable, Sendable {
    let condition: AuthenticationExpression
    let message: String
  }

  struct InvalidTokenError: Error, Hashable {
    let reason: String

    init(_ reason: String) { self.reason = "oidc: " + reason }
  }

  public init(issuer: String, audiences: [String], username: ClaimMapping) {
    let root = issuer.removingSuffix("/") ?? issuer
    keySource = KeySource(issuer: issuer, discoveryURL: root + "/.well-known/openid-configuration")
    (self.audiences, self.username) = (audiences, username)
  }

  var issuer: String { keySource.issuer }

  /// Validates the claims of a token with a valid signature, except its validity period (OpenID
  /// Connect Core 1.0 §3.1.3.7).
  func user(of json: JSONValue) throws(InvalidTokenError) -> UserInfo {
    let claims = Claims(json: json, value: AuthenticationExpression.value(of: json))
    try validate(claims)
    var user = UserInfo(name: try userName(in: claims), groups: try groupNames(in: claims))
    if let uid { user.uid = try claims.string(uid, for: "uid") }
    if let id = json["jti"]?.string, !id.isEmpty {
      user.extra = [
        .init(name: "authentication.kubernetes.io/credential-id", values: ["JTI=\(id)"])
      ]
    }
    for mapping in extra {
      let values = try mapping.values.strings(claims.value)
      if !values.isEmpty { user.extra.append(.init(name: mapping.key, values: values)) }
    }
    user.extra.sort { $0.name < $1.name }
    try Self.check(userRules, on: AuthenticationExpression.value(of: user))
    user.groups.removeAll { $0 == UserInfo.authenticated }
    try Self.rejectReservedNames(of: user)
    user.groups.append(UserInfo.authenticated)
    return user
  }

  /// These names have built-in permissions, some of which RBAC cannot revoke.
  private static func rejectReservedNames(of user: UserInfo) throws(InvalidTokenError) {
    for name in [user.name] + user.groups {
      for prefix in ["system:", "keelson:addon:"] where name.hasPrefix(bytes: prefix) {
        throw InvalidTokenError(
          "the token has the user or group \(GoStringFormatting.quoted(name)), but names that "
            + "start with \(prefix) are reserved; configure a prefix for the claim")
      }
    }
  }

  private func validate(_ claims: Claims) throws(InvalidTokenError) {
    guard claims.json["iss"]?.string?.hasSameBytes(of: issuer) == true else {
      throw InvalidTokenError("the token's issuer (iss claim) is not \(issuer)")
    }
    guard claims.strings(named: "aud")?.contains(where: audiences.contains(exactly:)) == true else {
      let expected = audiences.map(GoStringFormatting.quoted).joined(separator: " or ")
      throw InvalidTokenError("expected audience \(expected)")
    }
    for (name, expected) in requiredClaims.sorted(by: <)
    where claims.json[name]?.string?.hasSameBytes(of: expected) != true {
      throw InvalidTokenError("required claim \(name) is missing or has another value")
    }
    try Self.check(claimRules, on: claims.value)
  }

  private static func check(_ rules: [Rule], on input: Value) throws(InvalidTokenError) {
    for rule in rules {
      guard try rule.condition.isTrue(input) else {
        let detail = rule.message.isEmpty ? "" : ": \(rule.message)"
        throw InvalidTokenError("validation expression '\(rule.condition.text)' failed\(detail)")
      }
    }
  }

  private func userName(in claims: Claims) throws(InvalidTokenError) -> String {
    let name = try claims.string(username, for: "username")
    guard !name.isEmpty else { throw InvalidTokenError("the token's username is empty") }
    guard case .claim(let claim, let prefix) = username else { return name }
    if claim == "email", let verified = claims.json["email_verified"], verified != true {
      throw InvalidTokenError("email not verified")
    }
    return prefix + name
  }

  private func groupNames(in claims: Claims) throws(InvalidTokenError) -> [String] {
    switch groups {
    case nil: return []
    case .expression(let expression): return try expression.strings(claims.value)
    case .claim(let claim, let prefix):
      guard let names = claims.strings(named: claim) else {
        throw InvalidTokenError(
          "the token's groups claim \(GoStringFormatting.quoted(claim)) must be a string or a "
            + "list of strings")
      }
      return names.map { prefix + $0 }
    }
  }

  /// The claims of a token, as JSON and as the input of expressions.
  private struct Claims {
    let json: JSONValue
    let value: Value

    /// The result does not include the mapping's prefix.
    func string(_ mapping: ClaimMapping, for attribute: String) throws(InvalidTokenError) -> String
    {
      switch mapping {
      case .expression(let expression): return try expression.string(value)
      case .claim(let name, _):
        if let text = json[name]?.string { return text }
        throw InvalidTokenError(
          "the token's \(attribute) claim \(GoStringFormatting.quoted(name)) is missing or not a "
            + "string")
      }
    }

    /// Returns nil for a claim that is present but is neither a string nor a list of strings.
    func strings(named name: String) -> [String]? {
      guard let claim = json[name], !claim.isNull else { return [] }
      let values = claim.array ?? [claim]
      let texts = values.compactMap(\.string)
      return texts.count == values.count ? texts : nil
    }
  }
}
