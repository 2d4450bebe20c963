public import Base
import JSON

/// The claims of the token in a Secret of the type `kubernetes.io/service-account-token`. Such a
/// token does not expire, and is valid for as long as the Secret contains it.
public struct SecretTokenClaims: Equatable, Sendable {
  public let namespace: String
  public let secret: String
  public let account: String
  public let accountUID: String

  public static let secretType = "kubernetes.io/service-account-token"
  private static let issuer = "kubernetes/serviceaccount"
  private static let prefix = "kubernetes.io/serviceaccount/"

  public init(secret: ObjectMeta, account: ObjectMeta) {
    (namespace, self.secret) = (secret.namespace, secret.name)
    (self.account, accountUID) = (account.name, account.uid)
  }

  /// Returns nil for the claims of any other token.
  public init?(_ bytes: Bytes) {
    guard let json = try? JSONValue(parsing: bytes), json["iss"]?.string == Self.issuer,
      let namespace = json[Self.prefix + "namespace"]?.string,
      let secret = json[Self.prefix + "secret.name"]?.string,
      let account = json[Self.prefix + "service-account.name"]?.string,
      let uid = json[Self.prefix + "service-account.uid"]?.string
    else { return nil }
    (self.namespace, self.secret, self.account, accountUID) = (namespace, secret, account, uid)
  }

  public var bytes: Bytes {
    let accountClaims = [
      "namespace": namespace, "secret.name": secret, "service-account.name": account,
      "service-account.uid": accountUID,
    ]
    var claims = StringMap(["iss": Self.issuer])
    for (name, value) in accountClaims.sorted(by: <) { claims[Self.prefix + name] = value }
    claims["sub"] = "system:serviceaccount:\(namespace):\(account)"
    return claims.json.bytes
  }
}
