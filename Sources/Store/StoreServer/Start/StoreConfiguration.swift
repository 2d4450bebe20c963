public import Base
public import StoreServerCore

/// A member's configuration: etcd's flags, parsed and validated.
public struct StoreConfiguration: Equatable, Sendable {
  public let name: String
  public let dataDirectory: String
  let wal: WALDirectory
  public let listenClientURLs: [MemberURL]
  public let listenPeerURLs: [MemberURL]
  /// The URLs for nodes, where every client has the role `node`, regardless of its certificate.
  public let listenNodeURLs: [MemberURL]
  /// The URLs that serve only health checks and metrics.
  public let listenMetricsURLs: [MemberURL]
  public let advertiseClientURLs: [MemberURL]
  public let cluster: InitialCluster
  public let local: InitialCluster.Member
  /// False for `--initial-cluster-state existing`, which restarts a member or joins a cluster.
  public let mayBootstrap: Bool
  public let forcesNewCluster: Bool
  public let learnersMax: Int
  public let ignoredFlags: [String]
  /// Messages about other settings that have no effect, for the log.
  public internal(set) var warnings: [String]
  public let clusterToken: String
  public let heartbeatInterval: Duration
  /// The election timeout in ticks, at least 5.
  public let electionTicks: Int
  public let clientTLS: TLSFiles?
  public let peerTLS: TLSFiles?
  /// The CNs that members' certificates may have; empty allows all.
  public let allowedPeerNames: [String]
  public let nodeTLS: TLSFiles?
  /// The storage quota, or nil for no limit.
  public let quotaBytes: UInt64?
  public let autoCompaction: AutoCompactionPolicy
  let integrity: IntegrityOptions
  let gateway: GatewayOptions
  let auth: AuthOptions
  public let transactionOperationsMax: Int
  public let requestBytesMax: Int
  public let streamsPerConnectionMax: Int
  public let watchProgressInterval: Duration
  /// The JSON file with a new cluster's certificate roles.
  public let certificateRolesFile: String?
  public let encryptionKeyFile: String
  let log: StoreLogOptions
  let keepAlive: KeepAlive
  /// Applying a batch of commands is logged and counted as slow if it takes longer than this.
  let slowApplyThreshold: Duration

  /// `--grpc-keepalive-interval` and `--grpc-keepalive-timeout`.
  struct KeepAlive: Equatable, Sendable {
    let interval: Duration
    let timeout: Duration

    init(_ flags: FlagValues) {
      interval = flags.duration("grpc-keepalive-interval")
      timeout = flags.duration("grpc-keepalive-timeout")
    }

    /// As in etcd, 0 in either flag selects gRPC's defaults for both.
    var values: (interval: Duration, timeout: Duration) {
      min(interval, timeout) > .zero ? (interval, timeout) : (.seconds(7200), .seconds(20))
    }
  }

  public static var etcdVersion: String { MemberConfiguration.etcdVersion }

  /// The request timeout: as in etcd, 5 s plus two election timeouts.
  public var requestTimeout: Duration { .seconds(5) + heartbeatInterval * electionTicks * 2 }
}

// MARK: - Flags

extension StoreConfiguration {
  /// The flags of `keelson store serve`, with etcd's names and defaults.
  public static let flags: FlagSet = {
    var flags = FlagSet(command: "keelson store serve", environmentPrefixes: ["ETCD_"])
    declareMemberFlags(&flags)
    IntegrityOptions.declareFlags(&flags)
    GatewayOptions.declareFlags(&flags)
    AuthOptions.declareFlags(&flags)
    declareClusteringFlags(&flags)
    declareSecurityFlags(&flags)
    TLSFiles.declareFlags(&flags)
    AccessOptions.declareFlags(&flags)
    StoreLogOptions.declareFlags(&flags)
    for (name, kind) in EtcdOptions.ignoredFlags {
      flags.declare(name, kind, help: "accepted for etcd compatibility; has no effect")
    }
    UnsupportedOptions.declareFlags(&flags)
    return flags
  }()

  private static func declareMemberFlags(_ flags: inout FlagSet) {
    flags.declare(
      "config-file", .text,
      help: "etcd YAML configuration file; if set, other flags are ignored, except those "
        + "for encryption and access control")
    flags.declare(
      "data-dir", .text,
      help: "path of the data directory (default: the --name value followed by .etcd)")
    flags.declare(
      "wal-dir", .text,
      help: "directory for the write-ahead log (default: inside the data directory)")
    flags.declare(
      "listen-client-urls", .text, default: "http://localhost:2379",
      help: "comma-separated URLs to listen on for client traffic")
    flags.declare(
      "listen-peer-urls", .text, default: "http://localhost:2380",
      help: "comma-separated URLs to listen on for traffic from other members")
    flags.declare(
      "listen-metrics-urls", .text,
      help: "comma-separated additional URLs that serve /health and /metrics")
    flags.declare(
      "listen-client-http-urls", .text,
      help: "comma-separated additional URLs to listen on for HTTP clients")
    flags.declare(
      "heartbeat-interval", .integer, default: "100",
      help: "Raft heartbeat interval in milliseconds")
    flags.declare(
      "election-timeout", .integer, default: "1000", help: "Raft election timeout in milliseconds")
    flags.declare(
      "quota-backend-bytes", .integer, default: "0",
      help: "database size in bytes at which the store raises the NOSPACE alarm and rejects "
        + "writes; 0 means 2 GiB, negative means no limit")
    flags.declare(
      "auto-compaction-mode", .text, default: "periodic",
      help: "how to interpret --auto-compaction-retention: \"periodic\" (as a duration), "
        + "\"bounded\" (as a duration that is shortened when space is low) or \"revision\" (as a "
        + "number of revisions)")
    flags.declare(
      "auto-compaction-retention", .text,
      help: "key history that automatic compaction keeps: a duration (a plain number means "
        + "hours) or a number of revisions; 0 keeps all history (default: compact only when "
        + "space is low)")
    flags.declare(
      "max-txn-ops", .integer, default: "128", help: "maximum number of operations in a transaction"
    )
    flags.declare(
      "max-request-bytes", .integer, default: "1572864",
      help: "maximum size of a client request in bytes")
    flags.declare(
      "max-concurrent-streams", .integer, default: "10000",
      help: "maximum number of concurrent streams per client connection")
    for name in ["watch-progress-notify-interval", "experimental-watch-progress-notify-interval"] {
      flags.declare(
        name, .duration, default: "10m",
        help: "interval between progress notifications for idle watches")
    }
    for name in ["warning-apply-duration", "experimental-warning-apply-duration"] {
      flags.declare(
        name, .duration, default: "100ms",
        help: "log a warning if applying a request takes longer than this duration")
    }
    flags.declare(
      "grpc-keepalive-interval", .duration, default: "2h",
      help: "idle time after which the server pings a client connection")
    flags.declare(
      "grpc-keepalive-timeout", .duration, default: "20s",
      help: "timeout for the response to a keepalive ping")
  }

  static func declareInitialClusterFlags(_ flags: inout FlagSet) {
    flags.declare(
      "name", .text, default: "default", help: "name of this member, as listed in --initial-cluster"
    )
    flags.declare(
      "initial-advertise-peer-urls", .text, default: "http://localhost:2380",
      help: "comma-separated peer URLs that other members use to reach this member")
    flags.declare(
      "initial-cluster", .text,
      help: "comma-separated NAME=PEER_URL of all initial members (default: only this member)")
    flags.declare(
      "initial-cluster-token", .text, default: "etcd-cluster",
      help: "unique name for a new cluster, which distinguishes it from clusters with the same "
        + "peer URLs")
  }

  private static func declareClusteringFlags(_ flags: inout FlagSet) {
    declareInitialClusterFlags(&flags)
    flags.declare(
      "advertise-client-urls", .text, default: "http://localhost:2379",
      help: "comma-separated URLs that clients use to reach this member")
    flags.declare(
      "initial-cluster-state", .text, default: "new",
      help: "\"new\" to bootstrap a cluster, or \"existing\" to join one")
    flags.declare(
      "force-new-cluster", .boolean,
      help: "recover from quorum loss by making this member a single-member cluster")
    flags.declare(
      "max-learners", .integer, default: "1",
      help: "maximum number of learners (non-voting members)")
    flags.declare(
      "certificate-roles", .text,
      help: "JSON file that defines which keys each client certificate may access; ignored "
        + "if the store already has these permissions (change them with 'keelson store "
        + "certificate-roles apply')")
  }

  static func declareEncryptionFlags(_ flags: inout FlagSet) {
    flags.declare(
      "encryption-key-file", .text,
      help: "file of keys for encryption at rest; the first key is used to encrypt, and any key "
        + "to decrypt"
    )
  }

  private static func declareSecurityFlags(_ flags: inout FlagSet) {
    declareEncryptionFlags(&flags)
    flags.declare("cert-file", .text, help: "PEM certificate for the client port")
    flags.declare("key-file", .text, help: "PEM private key for --cert-file")
    flags.declare(
      "trusted-ca-file", .text,
      help: "CA file; clients must present a certificate signed by this CA")
    flags.declare(
      "client-cert-auth", .boolean,
      help: "require client certificates (implied by --trusted-ca-file)")
    flags.declare("peer-cert-file", .text, help: "PEM certificate for the peer port")
    flags.declare("peer-key-file", .text, help: "PEM private key for --peer-cert-file")
    flags.declare(
      "peer-trusted-ca-file", .text, help: "CA file for verifying the certificates of other members"
    )
    flags.declare(
      "peer-cert-allowed-cn", .text,
      help: "comma-separated common names (CNs) allowed in peer certificates")
    flags.declare(
      "peer-client-cert-auth", .boolean,
      help: "require peer certificates (always enabled with --peer-trusted-ca-file)")
    flags.declare(
      "listen-node-urls", .text,
      help: "comma-separated HTTPS URLs to listen on for Kubernetes nodes; if "
        + "--certificate-roles is used, clients of these URLs get only the permissions of "
        + "its \"node\" role")
    flags.declare("node-cert-file", .text, help: "PEM certificate for --listen-node-urls")
    flags.declare("node-key-file", .text, help: "PEM private key for --node-cert-file")
    flags.declare(
      "node-trusted-ca-file", .text, help: "CA file for verifying the client certificates of nodes")
  }
}

// MARK: - From flags

extension StoreConfiguration {
  /// Reads a member's command line.
  ///
  /// - Throws: `ConfigurationError` if the values are invalid or conflict.
  public init(_ values: FlagValues) throws(ConfigurationError) {
    if let operand = values.operands.first { throw .notAFlag(operand) }
    name = values.text("name")
    dataDirectory = Self.dataDirectory(values)

    (listenClientURLs, listenMetricsURLs) = try Self.clientAndMetricsURLs(values)
    listenPeerURLs = try Self.listenURLs(values.text("listen-peer-urls"))
    listenNodeURLs = try Self.listenURLs(ifSet: values.text("listen-node-urls"))
    if values.isGiven("listen-client-urls"), !values.isGiven("advertise-client-urls") {
      throw .advertiseClientURLsRequired
    }
    advertiseClientURLs = try MemberURL.parseList(values.text("advertise-client-urls"))

    clusterToken = values.text("initial-cluster-token")
    (cluster, local) = try Self.initialCluster(values)
    mayBootstrap = try Self.stateAllowsBootstrap(values.text("initial-cluster-state"))
    forcesNewCluster = values.boolean("force-new-cluster")
    learnersMax = try Self.nonNegativeFlagValue("max-learners", values)
    ignoredFlags = EtcdOptions.ignoredFlags.map(\.key).filter(values.isGiven)

    (heartbeatInterval, electionTicks) = try Self.parseHeartbeatAndElectionTicks(values)
    clientTLS = try TLSFiles(
      values, prefix: "", urls: listenClientURLs + listenMetricsURLs,
      advertised: advertiseClientURLs)
    peerTLS = try TLSFiles(values, prefix: "peer-", urls: listenPeerURLs + local.peerURLs)
    let access = AccessOptions(values: values)
    allowedPeerNames = try access.listFlagValue("peer-cert-allowed-cn")
    warnings = try access.checkListeners(clients: listenClientURLs, peers: listenPeerURLs)
    warnings += try UnsupportedOptions.validateFlags(values)
    if peerTLS?.generated != nil { warnings.append("--peer-auto-tls does not authenticate peers") }
    nodeTLS = try Self.nodePortTLSFiles(values, urls: listenNodeURLs)

    let quota = values.integer("quota-backend-bytes")
    quotaBytes = quota < 0 ? nil : quota == 0 ? Limits.quotaBackendBytes : UInt64(quota)
    autoCompaction = try CompactionRetentionParser.parsePolicy(
      mode: values.text("auto-compaction-mode"), retention: values.text("auto-compaction-retention")
    )
    integrity = IntegrityOptions(values)
    wal = WALDirectory(
      dataDirectory: dataDirectory, path: values.text("wal-dir"),
      isFromEnvironment: access.flagNameAsGiven("wal-dir") != "--wal-dir",
      acceptsLoss: integrity.discardedLogPosition == "wal")
    gateway = try GatewayOptions(values, urls: listenClientURLs + advertiseClientURLs)
    auth = try AuthOptions(values)
    transactionOperationsMax = try Self.positiveFlagValue("max-txn-ops", values)
    warnings += auth.warnings
    requestBytesMax = try Self.requestBytesMax(values, &warnings)
    let streams = try Self.nonNegativeFlagValue("max-concurrent-streams", values)
    streamsPerConnectionMax = streams == 0 ? Int(Int32.max) : min(streams, Int(Int32.max))
    watchProgressInterval = Self.watchProgressInterval(values, &warnings)
    certificateRolesFile = values.nonEmptyText("certificate-roles")
    encryptionKeyFile = values.text("encryption-key-file")
    log = try StoreLogOptions(values)
    keepAlive = KeepAlive(values)
    slowApplyThreshold = Self.durationFlagValue("warning-apply-duration", values)
  }

  private static func requestBytesMax(
    _ values: FlagValues, _ warnings: inout [String]
  ) throws(ConfigurationError) -> Int {
    let given = try positiveFlagValue("max-request-bytes", values)
    let ceiling = MemberLimits.requestBytesCeiling
    if given > ceiling {
      warnings.append("--max-request-bytes is limited to \(ceiling); larger requests are refused")
    }
    return min(given, ceiling)
  }

  /// Returns `--watch-progress-notify-interval`. As in etcd, 0 selects the default, and a value
  /// below the minimum is raised to the minimum.
  private static func watchProgressInterval(
    _ values: FlagValues, _ warnings: inout [String]
  ) -> Duration {
    let given = durationFlagValue("watch-progress-notify-interval", values)
    guard given > .zero else { return .seconds(600) }
    if given < .milliseconds(100) {
      warnings.append("--watch-progress-notify-interval must be at least 100ms; using 100ms")
    }
    return max(given, .milliseconds(100))
  }

  private static func clientAndMetricsURLs(
    _ values: FlagValues
  ) throws(ConfigurationError) -> (clients: [MemberURL], metrics: [MemberURL]) {
    let clients = try listenURLs(values.text("listen-client-urls"))
    for url in clients where url.isSecure && url.port != 0 {
      if clients.contains(where: { !$0.isSecure && ($0.host, $0.port) == (url.host, url.port) }) {
        throw .unusable(
          "--listen-client-urls",
          reason: "port \(url.port) cannot serve both http and https; give each its own port")
      }
    }
    let metrics = try listenURLs(ifSet: values.text("listen-metrics-urls"))
    let http = try listenURLs(ifSet: values.text("listen-client-http-urls"))
    // Without the gateway, etcd serves no keys at `--listen-client-http-urls`, so those URLs are
    // treated as metrics URLs.
    let servesKeys = values.boolean("enable-grpc-gateway")
    return servesKeys ? (clients + http, metrics) : (clients, metrics + http)
  }

  /// Reads a flag that also has a name with `experimental-`.
  private static func durationFlagValue(_ flag: String, _ values: FlagValues) -> Duration {
    values.duration(values.isGiven(flag) ? flag : "experimental-\(flag)")
  }

  static func dataDirectory(_ values: FlagValues) -> String {
    values.text("data-dir").isEmpty ? "\(values.text("name")).etcd" : values.text("data-dir")
  }

  static func initialCluster(
    _ values: FlagValues
  ) throws(ConfigurationError) -> (InitialCluster, InitialCluster.Member) {
    let advertised = try MemberURL.parseList(values.text("initial-advertise-peer-urls"))
    let singleMember = advertised.map { "\(values.text("name"))=\($0)" }.joined(separator: ",")
    let members = values.text("initial-cluster")
    let cluster = try InitialCluster(
      parsing: members.isEmpty ? singleMember : members, token: values.text("initial-cluster-token")
    )
    return (cluster, try cluster.member(named: values.text("name"), advertising: advertised))
  }

  /// Parses listen URLs, which need an IP address or `localhost`, because a DNS change could move
  /// the listener.
  private static func listenURLs(_ text: String) throws(ConfigurationError) -> [MemberURL] {
    let urls = try MemberURL.parseList(text)
    for url in urls where url.host != "localhost" && url.socketPath == nil {
      let isAddress =
        url.host.contains(":")
        || url.host.split(byte: ".", omittingEmptySubsequences: false)
          .compactMap { UInt8($0) }.count == 4
      guard isAddress else { throw .expectedAddressToBind(url.text) }
    }
    return urls
  }

  private static func listenURLs(ifSet text: String) throws(ConfigurationError) -> [MemberURL] {
    text.isEmpty ? [] : try listenURLs(text)
  }

  private static func stateAllowsBootstrap(_ state: String) throws(ConfigurationError) -> Bool {
    switch state {
    case "new": true
    case "existing": false
    default: throw .unknownClusterState(state)
    }
  }

  private static func parseHeartbeatAndElectionTicks(
    _ values: FlagValues
  ) throws(ConfigurationError) -> (Duration, Int) {
    let heartbeat = Int64(try positiveFlagValue("heartbeat-interval", values))
    let election = Int64(try positiveFlagValue("election-timeout", values))
    if election >= 50_000 { throw .electionTooLong(electionMilliseconds: election) }
    // Divide instead of multiplying, because user input could overflow.
    if election / 5 < heartbeat {
      throw .electionTooShort(electionMilliseconds: election, heartbeatMilliseconds: heartbeat)
    }
    return (.milliseconds(heartbeat), Int(election / heartbeat))
  }

  static func positiveFlagValue(
    _ flag: String, _ values: FlagValues
  ) throws(ConfigurationError) -> Int {
    let value = values.integer(flag)
    guard value > 0 else { throw .notPositive(flag: flag) }
    return Int(clamping: value)
  }

  private static func nonNegativeFlagValue(
    _ flag: String, _ values: FlagValues
  ) throws(ConfigurationError) -> Int {
    let value = values.integer(flag)
    guard value >= 0 else { throw .negative(flag: flag) }
    return Int(clamping: value)
  }

  /// Reads the TLS settings of the node port, which requires client certificates to identify nodes.
  private static func nodePortTLSFiles(
    _ values: FlagValues, urls: [MemberURL]
  ) throws(ConfigurationError) -> TLSFiles? {
    if let plain = urls.first(where: { !$0.isSecure }) { throw .plainNodePort(plain.text) }
    if !urls.isEmpty, values.text("node-trusted-ca-file").isEmpty {
      throw .incompleteTLS(
        missing: "node-trusted-ca-file", because: "nodes authenticate with certificates")
    }
    return try TLSFiles(values, prefix: "node-", urls: urls)
  }
}
