public import Base
public import HTTP

/// An HTTPS request from the API server to a webhook or a token issuer. The server's certificate is
/// always verified.
public struct OutboundCall: Hashable, Sendable {
  /// The host name that the server's certificate must contain.
  public var host: String
  /// The address or name to connect to, such as a Service's endpoint. If it is nil, `host` is used.
  public var address: String?
  public var port: Int
  /// The Service port for error messages. The endpoint itself listens on `port`.
  var servicePort: Int?
  /// The path and query, percent-encoded.
  public var target: String
  /// The PEM CA bundle for the server. If it is empty, the system roots are used.
  public var caBundle = Bytes()
  /// The URL of a call that may go through the host's HTTP proxy. Webhooks are called directly.
  public var externalURL: URL?
  public var method = "POST"
  public var fields = HeaderFields()
  public var body = Bytes()
  /// The time limit from dialing to the last byte of the response.
  public var timeout = Duration.seconds(10)

  public init(host: String, port: Int, target: String) {
    self.host = host
    self.port = port
    self.target = target
  }

  public enum Outcome: Hashable, Sendable {
    case responded(APIResponse)
    /// No complete response arrived. The reason is Go's message, such as `context deadline
    /// exceeded`.
    case failed(String)
  }
}
