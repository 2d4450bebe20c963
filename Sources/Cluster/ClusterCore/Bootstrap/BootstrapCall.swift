public import JSON

/// The calls of a bootstrap server. Each is a JSON POST to `/v1/NAME`, and an error is `{"error":
/// TEXT}`.
public enum BootstrapMethod: String, Sendable {
  /// Returns the CA to any client. The client verifies it against the fingerprint in its join
  /// token.
  case discover
  /// Returns the cluster's settings to a host with a token, for its preflight checks.
  case settings
  /// Registers a host with a token, and returns its `Host` record, its certificates and the CAs.
  case join
  /// Issues new certificates to a host with a certificate, even an expired one. Registers a node
  /// again if a restored store does not list it.
  case renew
  /// Removes the calling host, which must have a certificate.
  case leave
  /// Changes the address of a host with a certificate. Changing its roles also requires a token.
  case change
  /// Reports whether a host with a certificate was removed, and whether the store has its member.
  case registration
  /// Delivers a `RestoreNotifier` from a host with a certificate. Every host accepts this call.
  case restored
  /// Returns the cluster settings to a host with a certificate, if it may apply them now.
  case lockSettings = "lock-settings"
  /// Stores the `HostAgentReport` of a host with a certificate, and releases the settings lock.
  case report
  /// Returns a part of an item of a retiring host's inventory to the host that receives it. Every
  /// host accepts this call.
  case transfer

  public var path: String { "/v1/" + rawValue }
}

/// One request to the host agent of another host.
public struct BootstrapCall: Sendable {
  public let method: BootstrapMethod
  public let body: JSONValue
  /// An address or a DNS name.
  public let host: String
  /// The CAs against which the server is verified, or nil if it is not verified.
  public let trustedFile: String?
  /// Whether the client presents this host's certificate.
  public var isAuthenticated = false
  /// It is short for the calls that are sent while the cluster may be down.
  public var connectTimeout: Duration

  /// A host may export an image before it responds with the first part.
  public var timeout: Duration { .seconds(method == .transfer ? 600 : 10) }

  public init(
    _ method: BootstrapMethod, _ body: JSONValue = [:], to host: String,
    trusting trustedFile: String?
  ) {
    self.method = method
    self.body = body
    self.host = host
    self.trustedFile = trustedFile
    connectTimeout = .seconds(method == .registration || method == .restored ? 1 : 3)
  }

  /// Returns the body of a successful response, and throws for any other.
  public func decodeResponse(status: Int, body: JSONValue?) throws -> JSONValue {
    if status == 404, body?["error"]?.string == BootstrapServer.unknownRequestMessage {
      throw CommandError(
        "the control plane host \(host) does not support the request \(method.path): upgrade that host first"
      )
    }
    guard status == 200, let body else {
      throw CommandError(
        "the request to the \(method == .transfer ? "" : "control plane ")host \(host) failed: "
          + (body?["error"]?.string ?? "HTTP status \(status)"),
        advice: status == 404 ? "check that the address is a control plane host" : "")
    }
    return body
  }
}
