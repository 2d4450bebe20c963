import Base
import Objects
import ReconcilerKit

/// A bootstrap token, `ID.SECRET`. Its validity is defined by the Secret `bootstrap-token-ID` in
/// `kube-system`.
struct BootstrapToken: Sendable {
  private let id: String
  private let secret: Bytes

  private static let group = "system:bootstrappers"

  /// Fails for a token of another form than `[a-z0-9]{6}\.[a-z0-9]{16}`.
  init?(_ token: String) {
    guard token.utf8.count == 23 else { return nil }
    let parts = token.utf8.split(separator: UInt8(ascii: "."))
    guard parts.map(\.count) == [6, 16], parts.joined().allSatisfy(\.isLowerOrDigit) else {
      return nil
    }
    id = String(decoding: parts[0], as: UTF8.self)
    secret = Bytes(Array(parts[1]))
  }

  func user(in view: ClusterView, now: WallTime) -> UserInfo? {
    let key = ObjectKey(.secret, namespace: "kube-system", name: "bootstrap-token-\(id)")
    guard let object = view[key], !object.meta.isBeingDeleted else { return nil }
    let stored = CoreV1.Secret(object)
    func secretValue(_ name: String) -> Bytes {
      stored.data[name].flatMap(Base64.decode) ?? Bytes()
    }
    guard stored.type == "bootstrap.kubernetes.io/token",
      matchesSecret(secretValue("token-secret")),
      secretValue("token-id").text == id, secretValue("usage-bootstrap-authentication") == "true"
    else { return nil }
    let expiry = secretValue("expiration").text
    guard expiry.isEmpty || WallTime(rfc3339: expiry).map({ now < $0 }) == true else { return nil }
    let extra = secretValue("auth-extra-groups").text.split(byte: ",").map(String.init)
    guard extra.allSatisfy(Self.isAllowedExtraGroup) else { return nil }
    return UserInfo(
      name: "system:bootstrap:\(id)",
      groups: Set(extra + [Self.group]).sorted() + [UserInfo.authenticated])
  }

  /// Compares in constant time, so that timing reveals nothing about the secret.
  private func matchesSecret(_ stored: Bytes) -> Bool {
    guard stored.count == secret.count else { return false }
    var difference: UInt8 = 0
    for offset in 0..<secret.count { difference |= stored[offset] ^ secret[offset] }
    return difference == 0
  }

  /// Restricts extra groups, so that a user who can write such Secrets cannot grant arbitrary
  /// groups.
  private static func isAllowedExtraGroup(_ name: String) -> Bool {
    guard name.hasPrefix(group + ":"), let last = name.utf8.last, last.isLowerOrDigit else {
      return false
    }
    let rest = name.utf8.dropFirst(group.utf8.count + 1)
    return rest.count <= 256 && rest.allSatisfy { $0.isLowerOrDigit || ":-".utf8.contains($0) }
  }
}
