public import Base
public import HTTP

/// A request that the API server makes over HTTPS for one of its own: to a webhook, or to an issuer
/// of tokens. The server's certificate is always verified.
public struct OutboundCall: Hashable, Sendable {
  /// This is the host that the server's certificate must name.
  public var host: String
  /// The call goes to this address or name if there is one, as for a Service, and else to `host`.
  public var address: String?
  public var port: Int
  /// Messages name this port if a Service is called, whose endpoint listens on `port`.
  var servicePort: Int?
  /// It holds the path and the query, percent-encoded.
  public var target: String
  /// The authorities that vouch for the server, in PEM. Where it is empty, the system's count.
  public var caBundle = Bytes()
  /// The URL of a call that may go through the host's HTTP proxy. Webhooks are called directly.
  public var externalURL: URL?
  public var method = "POST"
  public var fields = HeaderFields()
  public var body = Bytes()
  /// It counts from the dialling to the answer's last byte.
  public var timeout = Duration.seconds(10)

  public init(host: String, port: Int, target: String) {
    self.host = host
    self.port = port
    self.target = target
  }

  public enum Outcome: Hashable, Sendable {
    case responded(APIResponse)
    /// No whole answer came. The reason is in Go's words: `context deadline exceeded`.
    case failed(String)
  }
}
