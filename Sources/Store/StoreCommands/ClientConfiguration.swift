public import Base
public import StoreClient

/// The settings of a store client: from flags, the environment, and `LocalStoreFinder`.
public struct ClientConfiguration: Hashable, Sendable {
  public var endpoints: [String]
  public var credentials: StoreCredentials
  public var options: StoreClientOptions
  /// A warning for standard error, set if the endpoints may not be the ones that the user expects.
  public var notice: String?

  public static func declareFlags(_ flags: inout FlagSet) {
    flags.declare(
      "endpoints", .text,
      help: "comma-separated client addresses of the store members, as HOST:PORT or URLs")
    flags.declare(
      "cacert", .text, help: "CA certificate file for verifying the store's server certificates")
    flags.declare(
      "cert", .text, help: "client certificate file for TLS authentication to the store")
    flags.declare("key", .text, help: "private key file of the client certificate")
    flags.declare(
      "insecure-skip-tls-verify", .boolean,
      help: "skip verification of the server certificate (for testing only)")
    flags.declare(
      "insecure-transport", .boolean, default: "true", help: "allow connections without TLS")
    flags.declare(
      "dial-timeout", .duration, default: "2s", help: "timeout for establishing a connection")
    flags.declare(
      "command-timeout", .duration, default: "5s",
      help: "timeout for a request, including the time to connect")
    flags.declare(
      "keepalive-time", .duration, default: "10s",
      help: "idle time after which the client sends a keepalive ping")
    flags.declare(
      "keepalive-timeout", .duration, default: "6s",
      help: "timeout for the response to a keepalive ping")
  }

  /// The flags that can be set by environment variables with the prefix `KEELSON_` or `ETCDCTL_`.
  public static let environmentFlags = [
    "endpoints", "cacert", "cert", "key", "insecure-skip-tls-verify", "insecure-transport",
    "dial-timeout", "command-timeout", "keepalive-time", "keepalive-timeout", "write-out", "hex",
  ]

  /// Creates the configuration from flags. Endpoints and certificates that the flags do not specify
  /// are looked up on `host`. If `discovered` is set, it replaces `--endpoints`.
  public init(
    _ values: FlagValues, discovered: [String]? = nil,
    host: LocalStoreFinder.HostEnvironment = .process
  ) throws(CommandFailure) {
    // Accept spaces as separators too, because users often write them in lists.
    endpoints =
      discovered ?? values.text("endpoints").split { $0 == "," || $0 == " " }.map(String.init)
    credentials = StoreCredentials(
      trustedCAs: values.nonEmptyText("cacert"), certificate: values.nonEmptyText("cert"),
      key: values.nonEmptyText("key"),
      skipsVerification: values.boolean("insecure-skip-tls-verify"))
    options = StoreClientOptions(values)
    let usesTLS = endpoints.contains { $0.hasPrefix("https://") }
    let hasCertificates = ["cacert", "cert", "key"].contains { values.nonEmptyText($0) != nil }
    var file: ClientConfigurationFile?
    if endpoints.isEmpty {
      let store = try LocalStoreFinder(on: host, timeout: options.requestTimeout)
      (endpoints, file, notice) = (store.endpoints, store.file, store.notice)
      options.followsMembers = file != nil
    } else if usesTLS, !hasCertificates {
      file = try host.clientFile()
    }
    if !hasCertificates, let stored = file?.credentials() {
      credentials.trustedCAs = stored.trustedCAs
      credentials.certificate = stored.certificate
      credentials.key = stored.key
    }
    try validate(allowsPlaintext: values.boolean("insecure-transport"))
  }

  /// Creates the configuration of a store's administrator. The flags set only the timeouts.
  public init(_ file: ClientConfigurationFile, options values: FlagValues) {
    endpoints = file.endpoints
    credentials = file.credentials()
    options = StoreClientOptions(values)
  }

  func withOnly(endpoint: String) -> ClientConfiguration {
    var single = self
    single.endpoints = [endpoint]
    single.options.followsMembers = false
    return single
  }

  private func validate(allowsPlaintext: Bool) throws(CommandFailure) {
    if (credentials.certificate == nil) != (credentials.key == nil) {
      throw CommandFailure(
        .badArguments, "empty certificate or key file",
        hint: "Set both --cert and --key, or both KEELSON_CERT and KEELSON_KEY.")
    }
    if !allowsPlaintext, let plain = endpoints.first(where: { $0.hasPrefix("http://") }) {
      throw CommandFailure(
        .badArguments, "\(plain) does not use TLS, but --insecure-transport=false is set")
    }
  }
}

extension StoreClientOptions {
  fileprivate init(_ values: FlagValues) {
    self.init(
      requestTimeout: values.duration("command-timeout"),
      dialTimeout: values.duration("dial-timeout"),
      keepaliveTime: values.duration("keepalive-time"),
      keepaliveTimeout: values.duration("keepalive-timeout"))
  }
}
