/// How a client authenticates and whom it trusts. The PEM files are read for every connection.
public struct StoreCredentials: Hashable, Sendable {
  /// Certificates of the CAs that may have signed a member's.
  public var trustedCAs: String?
  /// The client's certificate and key: both or neither.
  public var certificate: String?
  public var key: String?
  /// Takes any certificate: for tests of broken set-ups only.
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
  /// For a unary request, all attempts together. etcdctl's `--command-timeout`.
  public var requestTimeout: Duration
  /// For one TCP and TLS handshake. etcdctl's `--dial-timeout`.
  public var dialTimeout: Duration
  /// A silent connection is asked for a sign of life this often, and given up after
  /// `keepaliveTimeout`. Servers refuse less than 5 s.
  public var keepaliveTime: Duration
  public var keepaliveTimeout: Duration
  /// The largest request to send and the largest response to accept. nil sets no limit.
  public var requestBytesMax: Int?
  public var responseBytesMax: Int?
  /// Whether each request and its result are logged to standard error, without their contents.
  public var logsRequests = false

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
