public import Base
import JSON

/// Specifies which ID tokens of an OpenID Connect issuer are accepted, and how they map to users.
/// These are kube-apiserver's `--oidc-*` flags.
public struct OIDCSettings: Equatable, Sendable {
  /// The issuer's URL, exactly as it appears in the `iss` claim.
  public var issuer: String
  /// The audience that a token must have.
  public var clientID: String
  /// The PEM CA bundle for the issuer's servers. If it is empty, the system roots are used.
  public var caBundle = Bytes()
  /// A JWK Set file (RFC 7517) with the keys. If it is nil, the keys are fetched from the issuer.
  public var keyFile: String?
  public var algorithms = ["RS256"]
  public var usernameClaim = "sub"
  /// The prefix of user names. If it is empty, names other than email addresses are prefixed with
  /// the issuer and `#`. The value `-` disables the prefix.
  public var usernamePrefix = ""
  /// The claim that holds the groups. If it is empty, users get no groups from the issuer.
  public var groupsClaim = ""
  public var groupsPrefix = ""
  public var requiredClaims: [String: String] = [:]

  /// A token is accepted this many seconds before its `nbf`, because the issuer's clock may be
  /// ahead.
  private static let leewaySeconds = 60.0

  public init(issuer: String, clientID: String) {
    self.issuer = issuer
    self.clientID = clientID
  }

  struct InvalidTokenError: Error, Hashable {
    let reason: String

    init(_ reason: String) { self.reason = "oidc: " + reason }
  }

  /// Validates the claims of a token with a valid signature (OpenID Connect Core 1.0 §3.1.3.7).
  func user(of claims: JSONValue, now: WallTime) throws(InvalidTokenError) -> UserInfo {
    guard claims["iss"] == .string(issuer) else {
      throw InvalidTokenError("the token's issuer (iss claim) does not match --oidc-issuer-url")
    }
    guard Self.stringList(claims["aud"])?.contains(exactly: clientID) == true else {
      throw InvalidTokenError("expected audience \(GoStringFormatting.quoted(clientID))")
    }
    let seconds = Double(now.milliseconds) / 1000
    guard let expiry = Self.seconds(claims["exp"]), seconds < expiry else {
      throw InvalidTokenError("token is expired")
    }
    if let start = Self.seconds(claims["nbf"]), seconds + Self.leewaySeconds < start {
      throw InvalidTokenError("token is not valid yet")
    }
    for (name, expected) in requiredClaims.sorted(by: <) where claims[name] != .string(expected) {
      throw InvalidTokenError(
        "required claim \(name) is missing or does not match --oidc-required-claim")
    }
    guard let name = claims[usernameClaim]?.string, !name.isEmpty else {
      throw InvalidTokenError(
        "the token's username claim \(GoStringFormatting.quoted(usernameClaim)) is missing, empty or not "
          + "a string")
    }
    if usernameClaim == "email", let verified = claims["email_verified"], verified != true {
      throw InvalidTokenError("email not verified")
    }
    guard let groups = Self.stringList(groupsClaim.isEmpty ? nil : claims[groupsClaim]) else {
      throw InvalidTokenError(
        "the token's groups claim \(GoStringFormatting.quoted(groupsClaim)) must be a string or a list of "
          + "strings")
    }
    let prefixedGroups = groups.map { groupsPrefix + $0 }.filter { $0 != UserInfo.authenticated }
    var user = UserInfo(name: namePrefix + name, groups: prefixedGroups + [UserInfo.authenticated])
    if let id = claims["jti"]?.string, !id.isEmpty {
      user.extra = [
        .init(name: "authentication.kubernetes.io/credential-id", values: ["JTI=\(id)"])
      ]
    }
    return user
  }

  private var namePrefix: String {
    guard usernamePrefix.isEmpty else { return usernamePrefix == "-" ? "" : usernamePrefix }
    return usernameClaim == "email" ? "" : issuer + "#"
  }

  /// Returns nil for a claim that is present but is neither a string nor a list of strings.
  private static func stringList(_ claim: JSONValue?) -> [String]? {
    guard let claim, !claim.isNull else { return [] }
    let values = claim.array ?? [claim]
    let texts = values.compactMap(\.string)
    return texts.count == values.count ? texts : nil
  }

  private static func seconds(_ claim: JSONValue?) -> Double? {
    if case .number(let number)? = claim { number.double } else { nil }
  }
}
