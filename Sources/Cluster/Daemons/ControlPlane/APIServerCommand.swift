import APIServer
public import APIServerCore
public import Base
public import ClusterCore
public import CommandKit
import Cryptography
import Dashboard
import EventLoop
import Linux

extension Command {
  /// `keelson apiserver`. Flags have kube-apiserver's names where those exist, and the store flags
  /// have etcdctl's.
  public static let apiServer = Command(
    "apiserver", summary: "Run the Kubernetes API server."
  ) {
    .ofAPIServer
  } runWithValues: { values in
    guard let level = LogLevel(name: values.text("log-level")) else {
      printError("--log-level: expected debug, info, warn or error")
      return 2
    }
    do throws(InvalidFlagError) {
      let configuration = try APIServerFlags(values).configuration()
      return runAPIServer(configuration, values, Logger("apiserver", minimum: level))
    } catch {
      printError("apiserver: \(error.message)")
      return 2
    }
  }
}

extension FlagSet {
  public static var ofAPIServer: FlagSet {
    var flags = FlagSet(command: "keelson apiserver", environmentPrefixes: ["KEELSON_"])
    flags.declareStoreFlags()
    flags.declareServingFlags()
    flags.declareTLSFlags()
    flags.declareTokenFlags()
    flags.declareAgentFlags()
    flags.declare(
      "proxy-client-cert-file", .text,
      help: "PEM client certificate for requests to aggregated (extension) API servers")
    flags.declare(
      "proxy-client-key-file", .text, help: "PEM private key for --proxy-client-cert-file")
    flags.declare(
      "cluster-dir", .text,
      help: "data directory of the cluster, from which the built-in dashboard reads the "
        + "certificates and the scheduler configuration (scheduler.yaml)")
    APIAccessFlags.declare(in: &flags)
    HistoryFlags.declare(in: &flags)
    flags.declareLogLevel()
    return flags
  }

  fileprivate mutating func declareServingFlags() {
    declare(
      "bind-address", .text, default: "0.0.0.0",
      help: "comma-separated IP addresses on which to serve HTTPS")
    declare(
      "secure-port", .integer, default: "6443",
      help: "port on which to serve HTTPS; 0 selects a free port")
    declare(
      "take-over", .integer,
      help: "PID of an API server to replace: take over its listening sockets, then stop it")
    declare(
      "tls-cert-file", .text,
      help: "PEM serving certificate, followed by any intermediate certificates")
    declare("tls-private-key-file", .text, help: "PEM private key for --tls-cert-file")
    declare(
      "client-ca-file", .text,
      help: "PEM CA bundle that enables client certificate authentication; "
        + "a certificate's Common Name (CN) is used as the user name, and its "
        + "Organization (O) values as the group names")
    declare(
      "request-timeout", .duration, default: "1m",
      help: "timeout for API requests; does not apply to watches and log streams")
  }

  fileprivate mutating func declareTokenFlags() {
    declare(
      "service-account-key-file", .repeated,
      help: "PEM file with public or private keys for verifying service account tokens; can be "
        + "repeated")
    declare(
      "service-account-signing-key-file", .text,
      help: "PEM private key (ECDSA P-256) for signing service account tokens")
    let settings = APISettings()
    declare(
      "service-account-issuer", .text, default: settings.issuer,
      help: "issuer (iss claim) of service account tokens; tokens from other issuers are rejected")
    declare(
      "api-audiences", .repeated,
      help: "comma-separated audiences that the API server accepts in service account tokens "
        + "(default: --service-account-issuer)"
    )
  }

  fileprivate mutating func declareAgentFlags() {
    declare(
      "kubelet-client-certificate", .text,
      help: "PEM client certificate for connections to node agents (Keelson's kubelets)")
    declare("kubelet-client-key", .text, help: "PEM private key for --kubelet-client-certificate")
    declare(
      "kubelet-certificate-authority", .text,
      help: "PEM CA bundle for verifying the serving certificates of node agents (kubelets)")
  }
}

/// Reads the flags of `keelson apiserver`.
public struct APIServerFlags {
  private let values: FlagValues

  public init(_ values: FlagValues) {
    self.values = values
  }

  func configuration() throws(InvalidFlagError) -> APIServerConfiguration {
    let texts = values.text("bind-address").split(byte: ",")
    let hosts = texts.compactMap { SocketHost(String($0)) }
    guard let host = hosts.first, hosts.count == texts.count else {
      throw InvalidFlagError(
        "--bind-address: expected an IP address, or several separated by commas")
    }
    guard let port = UInt16(exactly: values.integer("secure-port")) else {
      throw InvalidFlagError("--secure-port: must be between 0 and 65535")
    }
    var configuration = APIServerConfiguration(
      core: try coreConfiguration(), address: SocketAddress(host, port: port),
      tls: try servingTLSContext())
    configuration.additionalHosts = Array(hosts.dropFirst())
    configuration.predecessor = try values.predecessorPID()
    configuration.tokens = try tokenKeys()
    configuration.agents = try kubeletClientTLSContext()
    configuration.frontProxy = try credentials("proxy-client-cert-file", "proxy-client-key-file")
    // Unusable files must cause an error at startup, and not at the first request.
    _ = try configuration.frontProxy.map { clientCredentials throws(InvalidFlagError) in
      try makeTLSContext(.client(clientCredentials, trustedFile: clientCredentials.certificateFile))
    }
    configuration.auditLog = try APIAccessFlags(values).auditFile()
    // The watcher reports changes relative to this read, so the core must start from it too.
    if let file = try APIAccessFlags(values).authenticationFile() {
      configuration.authenticationFile = file
      configuration.core.settings.authentication = file.configuration
    }
    configuration.history = try HistoryFlags(values).configuration()
    return configuration
  }

  /// Reads the flags that need none of the server's own keys.
  public func coreConfiguration() throws(InvalidFlagError) -> APICore.Configuration {
    var core = APICore.Configuration(entropy: Machine.randomUInt64())
    core.settings = try settings()
    core.requestTimeout = values.duration("request-timeout")
    guard core.requestTimeout >= .seconds(1), core.requestTimeout <= .seconds(3600) else {
      throw InvalidFlagError("--request-timeout: must be between 1s and 1h")
    }
    try APIAccessFlags(values).apply(to: &core)
    return core
  }

  private func settings() throws(InvalidFlagError) -> APISettings {
    var settings = APISettings()
    settings.hasServiceAccounts = true
    settings.issuer = values.text("service-account-issuer")
    guard !settings.issuer.isEmpty else {
      throw InvalidFlagError("--service-account-issuer: expected a URL")
    }
    let audiences = values.listValue("api-audiences")
    settings.audiences = audiences.isEmpty ? [settings.issuer] : audiences
    return settings
  }

  private func servingTLSContext() throws(InvalidFlagError) -> TLSContext {
    guard let credentials = try credentials("tls-cert-file", "tls-private-key-file") else {
      throw InvalidFlagError("--tls-cert-file and --tls-private-key-file are required")
    }
    let clients = values.nonEmptyText("client-ca-file")
    return try makeTLSContext(
      APIServerConfiguration.servingTLSSettings(credentials, clients: clients).restricted(
        by: values.tlsPolicy()))
  }

  private func kubeletClientTLSContext() throws(InvalidFlagError) -> TLSContext? {
    let clientCredentials = try credentials("kubelet-client-certificate", "kubelet-client-key")
    let caFile = values.nonEmptyText("kubelet-certificate-authority")
    guard let clientCredentials else {
      if caFile == nil { return nil }
      throw InvalidFlagError(
        "--kubelet-certificate-authority requires --kubelet-client-certificate and "
          + "--kubelet-client-key: node agents reject clients without a certificate")
    }
    guard let caFile else {
      throw InvalidFlagError(
        "--kubelet-client-certificate requires --kubelet-certificate-authority")
    }
    return try makeTLSContext(
      .client(clientCredentials, trustedFile: caFile, protocols: ["http/1.1"]))
  }

  private func tokenKeys() throws(InvalidFlagError) -> TokenKeys? {
    let files = values.repeatedValues("service-account-key-file")
    let signing = values.nonEmptyText("service-account-signing-key-file")
    if files.isEmpty && signing == nil { return nil }
    return try InvalidFlagError.withContext("cannot load the service account keys") {
      let signer = try signing.map { try TokenSigner(PrivateKey(pem: read($0), path: $0)) }
      let keyFiles = files.isEmpty ? [signing].compactMap(\.self) : files
      let keys = try keyFiles.map { try PublicKey(pem: read($0), path: $0) }
      return TokenKeys(signer: signer, verifier: try TokenVerifier(keys))
    }
  }

  private func read(_ file: String) throws(CryptoError) -> Bytes {
    do throws(Errno) {
      return try Files.read(file)
    } catch {
      throw .file(path: file, .privateKey, reason: "\(error)")
    }
  }

  private func credentials(
    _ certificate: String, _ key: String
  ) throws(InvalidFlagError) -> TLSCredentials? {
    switch (values.nonEmptyText(certificate), values.nonEmptyText(key)) {
    case (let certificate?, let key?):
      return TLSCredentials(certificateFile: certificate, privateKeyFile: key)
    case (nil, nil): return nil
    case (.some, nil): throw InvalidFlagError("--\(certificate) requires --\(key)")
    case (nil, .some): throw InvalidFlagError("--\(key) requires --\(certificate)")
    }
  }

  private func makeTLSContext(_ settings: TLSSettings) throws(InvalidFlagError) -> TLSContext {
    do { return try TLSContext(settings) } catch { throw InvalidFlagError(error.description) }
  }

}

private func runAPIServer(
  _ configuration: APIServerConfiguration, _ values: FlagValues, _ logger: Logger
) -> Int32 {
  // Each chunk of a list and each large object needs several buffers of over 100 kB. Retain freed
  // memory for them, because new pages would account for a third of the cost of a list.
  Machine.retainFreedMemory(blockBytes: 1 << 20, freeBytes: 4 << 20)
  do {
    let loop = try EventLoop()
    try loop.respondToLivenessProbes()
    let shutdown = GracefulShutdown(loop: loop) {
      logger.info("shutting down; closing watches and completing in-flight requests")
    }
    let signals = try loop.handleTermination { shutdown.begin() }
    try Machine.raiseOpenFilesLimit()
    let client = try values.storeClient(loop: loop)
    var configuration = configuration
    configuration.dashboard = try DashboardServer(values, store: client, loop: loop)
    let server = try APIServer(
      configuration, client: client, workers: try WorkerPool(), loop: loop, logger: logger)
    logger.info("apiserver started", ["address": server.address, "pid": Machine.processID])
    shutdown.stop = server.stop
    server.start()
    loop.run()
    signals.close()
    return 0
  } catch let error as Errno where configuration.predecessor != nil {
    let reason =
      error == .addressUnavailable
      ? "the old API server is not listening on that address" : "\(error)"
    printError(
      "--take-over: cannot take over the listening socket \(configuration.address): \(reason)")
    return 1
  } catch let error as Errno where error == .addressInUse {
    printError("--secure-port: cannot listen on \(configuration.address): \(error)")
    return 1
  } catch {
    printError("apiserver: \(error)")
    return 1
  }
}
