/// How a client authenticates and whom it trusts. The PEM files are read for every connection.
public struct StoreCredentials: Hashable, Sendable {
  /// The CA certificates that are trusted to sign a member's certificate.
  public var trustedCAs: String?
  /// The client's certificate and key. Set both or neither.
  public var certificate: String?
  public var key: String?
  /// Whether any server certificate is accepted. Only for testing broken setups.
  public var skipsVerification: Bool
  /// The user to authenticate as. The client renews its token when a member rejects it.
  public var user: String?
  public var password: String?
  /// A token that was issued elsewhere, such as a JWT. It is ignored if `user` is set.
  public var token: String?

  public init(
    trustedCAs: String? = nil, certificate: String? = nil, key: String? = nil,
    skipsVerification: Bool = false, user: String? = nil, password: String? = nil,
    token: String? = nil
  ) {
    self.trustedCAs = trustedCAs
    self.certificate = certificate
    self.key = key
    self.skipsVerification = skipsVerification
    self.user = user
    self.password = password
    self.token = token
  }
}

/// The timeouts and limits of a client.
public struct StoreClientOptions: Hashable, Sendable {
  /// The timeout of a unary request, including all retries. etcdctl's `--command-timeout`.
  public var requestTimeout: Duration
  /// The timeout of one TCP and TLS handshake. etcdctl's `--dial-timeout`.
  public var dialTimeout: Duration
  /// The ping interval of an idle connection, which is closed if no response arrives within
  /// `keepaliveTimeout`. Servers reject intervals below 5 s.
  public var keepaliveTime: Duration
  public var keepaliveTimeout: Duration
  /// The largest request to send and the largest response to accept. nil sets no limit.
  public var requestBytesMax: Int?
  public var responseBytesMax: Int?
  /// Whether each request and its result are logged to standard error, without their contents.
  public var logsRequests = false
  /// Whether the client reads the member list, and fails over to members that were added later.
  public var followsMembers = false

  public init(
    requestTimeout: Duration = .seconds(5), dialTimeout: Duration = .seconds(2),
    keepaliveTime: Duration = .seconds(10), keepaliveTimeout: Duration = .seconds(3)
  ) {
    self.requestTimeout = requestTimeout
    self.dialTimeout = dialTimeout
    self.keepaliveTime = keepaliveTime
    self.keepaliveTimeout = keepaliveTimeout
  }
}
