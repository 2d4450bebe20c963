/// The information about the API servers that the controller manager publishes to the cluster.
public struct APIServerInfo: Equatable, Sendable {
  /// The PEM CA bundle that signs their serving certificates. Empty if unknown.
  public var rootCertificates = ""
  /// The PEM CA bundle that signs their clients' certificates. Empty if unknown.
  public var clientCertificates = ""
  /// The PEM CA bundle that signs the certificates with which they authenticate to extension API
  /// servers.
  public var proxyCertificates = ""
  /// The allowed common names of those certificates. If empty, any name is allowed.
  public var proxyNames: [String] = []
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
