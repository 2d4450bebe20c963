public import Base

/// The sender of a request: its verified client certificate, and the user that it claims to be.
public struct ClientIdentity: Hashable, Sendable {
  /// How the client identifies itself as an etcd user. It is ignored while authentication is
  /// disabled.
  public enum User: Hashable, Sendable {
    /// The client sent no token, and the certificate's CN names the user.
    case certificate
    /// The client sent a token with a valid signature, which was issued at this auth revision.
    indirect case token(name: Bytes, revision: UInt64)
    /// The client sent a token that is malformed, forged or expired.
    case invalidToken
  }

  /// The certificate's CN; empty without a certificate.
  public var commonName: Bytes
  /// The certificate's organizations (O), in order. They name the client's certificate roles.
  public var organizations: [Bytes]
  public var user: User?

  public init(commonName: Bytes, organizations: [Bytes], user: User? = nil) {
    self.commonName = commonName
    self.organizations = organizations
    self.user = user
  }

  /// The identity of the store itself, which has full access.
  public static let store = ClientIdentity(
    commonName: Bytes(), organizations: [CertificateRoles.administrator])

  /// This identity without its user, or nil if the client sent only a token.
  public var certificate: ClientIdentity? {
    guard user != nil else { return self }
    if commonName.isEmpty, organizations.isEmpty { return nil }
    return ClientIdentity(commonName: commonName, organizations: organizations)
  }

  /// A copy that shares no storage with the request.
  var detached: ClientIdentity {
    var copy = ClientIdentity(
      commonName: commonName.detached, organizations: organizations.map(\.detached), user: user)
    if case .token(let name, let revision)? = user {
      copy.user = .token(name: name.detached, revision: revision)
    }
    return copy
  }
}
