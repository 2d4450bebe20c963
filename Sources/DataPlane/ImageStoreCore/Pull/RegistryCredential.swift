import Base
import JSON

/// A credential for a registry.
public enum RegistryCredential: Hashable, Sendable {
  /// A user name and password, as the value of an `Authorization` header field (RFC 7617).
  case password(authorization: String)
  /// An OAuth 2.0 refresh token, which the token service exchanges for an access token.
  case identityToken(String)
  /// An access token, which is sent to the registry unchanged.
  case bearerToken(String)

  /// Reads an entry of a Docker `config.json`, of `registries.yaml`, or of a credential provider.
  init?(_ value: JSONValue) {
    // YAML reads an unquoted password such as 123456 as a number.
    func firstFieldValue(_ names: String...) -> String? {
      guard let member = names.compactMap({ value[$0] }).first else { return nil }
      if case .number(let number) = member { return number.text }
      return member.string
    }
    if let token = firstFieldValue("identity_token", "identitytoken"), !token.isEmpty {
      self = .identityToken(token)
    } else if let pair = firstFieldValue("auth").flatMap(Self.decodeBase64), !pair.isEmpty {
      self = .password(authorization: "Basic " + Base64.encode(pair))
    } else if let user = firstFieldValue("username"), let password = firstFieldValue("password") {
      self = .password(authorization: "Basic " + Base64.encode(Bytes("\(user):\(password)")))
    } else if let token = firstFieldValue("token", "registrytoken"), Self.isValidToken(token) {
      self = .bearerToken(token)
    } else {
      return nil
    }
  }

  var basic: String? { if case .password(let authorization) = self { authorization } else { nil } }

  /// A string that differs for different credentials. The image catalog stores its hash.
  public var identity: String {
    switch self {
    case .password(let authorization): authorization
    case .identityToken(let token): "Identity " + token
    case .bearerToken(let token): "Bearer " + token
    }
  }

  static func isValidToken(_ text: String) -> Bool {
    !text.isEmpty && text.utf8.allSatisfy { $0 > 0x20 && $0 < 0x7F }
  }

  /// Kubernetes accepts line breaks in Base64, and does not require padding.
  private static func decodeBase64(_ text: String) -> Bytes? {
    let digits = text.filter { !$0.isWhitespace }
    return Base64.decode(digits + String(repeating: "=", count: -digits.count & 3))
  }
}
