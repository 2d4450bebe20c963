/// What whoever starts the controller manager knows of the API servers, and tells the cluster.
public struct APIServerInfo: Equatable, Sendable {
  /// PEM of whoever vouches for them; empty: not known.
  public var rootCertificates = ""
  /// PEM of whoever vouches for their clients; empty: not known.
  public var clientCertificates = ""
  /// These authorities, in PEM, vouch for the API servers towards the servers of extension APIs.
  public var proxyCertificates = ""
  /// The API servers have one of these common names there. If it is empty, any name counts.
  public var proxyNames: [String] = []
  /// Where each of them serves.
  public var endpoints: [Endpoint] = []

  public struct Endpoint: Hashable, Sendable {
    /// An IP address.
    public let address: String
    public let port: Int64

    public init(address: String, port: Int64) {
      self.address = address
      self.port = port
    }
  }

  public init() {}
}
