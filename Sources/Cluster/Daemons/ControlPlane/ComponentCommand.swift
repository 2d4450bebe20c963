import Base
import ClusterCore
import CommandKit
import Cryptography
import EtcdAPI
import EventLoop
import Linux
import ReconcilerKit
import ReconcilerRuntime
import ReconcilerRuntimeCore
import Reconcilers
import StoreClient
import Transport

/// A subcommand that runs reconcilers until it receives a termination signal.
struct ComponentCommand: Sendable {
  let name: String
  /// The default health and metrics address, with the component's Kubernetes port.
  let metricsAddress: String
  /// Whether this is the controller manager, which creates pods and each namespace's default
  /// objects, and supports `--only`.
  let isControllerManager: Bool

  func command(summary: String) -> Command {
    Command(name, summary: summary, flags: { declaredFlags }, runWithValues: { run($0) })
  }

  private var declaredFlags: FlagSet {
    var flags = FlagSet(command: "keelson \(name)", environmentPrefixes: ["KEELSON_"])
    flags.declareStoreFlags()
    if isControllerManager {
      declareControllerManagerFlags(in: &flags)
    } else {
      flags.declare(
        "config", .text,
        help: "KubeSchedulerConfiguration file with scheduling profiles and weights")
      flags.declare(
        "seed", .integer, help: "seed for choosing among nodes with equal scores (default: random)")
    }
    flags.declare(
      "master", .repeated,
      help: "comma-separated HOST:PORT addresses of API servers; this component writes directly "
        + "to the store (Keelson's etcd) and uses API servers only to run admission webhooks"
        + (isControllerManager ? " and to read pod metrics for autoscaling" : ""))
    flags.declare(
      "api-cacert", .text, help: "PEM CA bundle for verifying the API servers in --master")
    flags.declare(
      "api-cert", .text,
      help: "PEM client certificate for the API servers, with CN system:kube-\(name)")
    flags.declare("api-key", .text, help: "PEM private key for --api-cert")
    flags.declare(
      "metrics-address", .text, default: metricsAddress,
      help: "IP:PORT on which to serve /healthz, /livez, /readyz and /metrics; port 0 "
        + "selects a free port; if the default port is in use, a free port is used "
        + "instead")
    flags.declare(
      "leader-elect-lease-duration", .duration, default: "10s",
      help: "how long other instances wait before they replace a failed leader, in whole seconds")
    flags.declare(
      "cold-standby", .boolean,
      help: "load no objects until this instance wins a leader election; this saves CPU and "
        + "memory, but a failover takes longer")
    flags.declare("host", .text, help: "host name that identifies this instance in leader election")
    flags.declare(
      "lease-file", .text,
      help: "file that stores the leader election lease ID, so that a process restarted after a "
        + "crash does not wait for its old lease to expire; use one file per instance")
    flags.declareLogLevel()
    return flags
  }

  private func run(_ values: FlagValues) -> Int32 {
    runDaemon(name) {
      let lease = values.duration("leader-elect-lease-duration")
      guard lease >= .seconds(2), lease <= .seconds(600) else {
        throw InvalidFlagError("--leader-elect-lease-duration: must be between 2s and 10m")
      }
      let logger = Logger(name, minimum: try values.logLevel())
      let selected = try reconcilers(values, logger)
      try serve(values, selected, on: values.socketAddress("metrics-address"), logger: logger)
    }
  }

  private func declareControllerManagerFlags(in flags: inout FlagSet) {
    let names = BuiltInReconcilers.controllerManagerReconcilers().map(\.name).joined(
      separator: ", ")
    flags.declare(
      "only", .repeated,
      help: "comma-separated controllers to run (default: all); valid names: \(names)"
    )
    flags.declare(
      "root-ca-file", .text,
      help: "PEM CA bundle for verifying the API servers; published in every namespace in the "
        + "kube-root-ca.crt ConfigMap")
    flags.declare(
      "kubelet-certificate-authority", .text,
      help: "PEM CA bundle for verifying node agents; appended to --root-ca-file in the "
        + "kube-root-ca.crt ConfigMap")
    flags.declare(
      "client-ca-file", .text,
      help:
        "PEM CA bundle for verifying API clients; published for extension API servers in the "
        + "kube-system/extension-apiserver-authentication ConfigMap")
    flags.declare(
      "requestheader-client-ca-file", .text,
      help: "PEM CA bundle for verifying the front proxy client certificate that API "
        + "servers present to extension API servers; published in the "
        + "kube-system/extension-apiserver-authentication ConfigMap")
    flags.declare(
      "requestheader-allowed-names", .repeated,
      help: "comma-separated common names (CNs) allowed in front proxy client certificates "
        + "(default: any signed by --requestheader-client-ca-file)")
    flags.declare(
      "api-servers", .repeated,
      help: "comma-separated API server addresses, such as 192.0.2.10:6443, to publish as the "
        + "endpoints of the kubernetes Service")
    flags.declare(
      "kube-dns-service", .boolean,
      help: "maintain the kube-system/kube-dns Service; use it if the nodes run `keelson dns`")
    ServiceRangeFlags.declare(in: &flags)
    AutoscalerFlags.declare(in: &flags)
    BalancerFlags.declare(in: &flags)
    SigningFlags.declare(in: &flags)
  }

  private func reconcilers(_ values: FlagValues, _ logger: Logger) throws -> [any Reconciler] {
    guard isControllerManager else {
      var configuration = try values.schedulerConfiguration("config")
      for field in configuration.ignoredFields {
        logger.warn(
          "ignoring a setting in the --config file because it has no effect in Keelson",
          ["field": field])
      }
      if values.isGiven("seed") {
        configuration.setSeed(UInt64(bitPattern: values.integer("seed")))
      }
      return BuiltInReconcilers.schedulerReconcilers(configuration)
    }
    let all = BuiltInReconcilers.controllerManagerReconcilers(
      apiServers: try apiServers(values), hasDNS: values.boolean("kube-dns-service"),
      serviceRanges: try ServiceRangeFlags.ranges(values),
      autoscaling: try AutoscalerFlags.settings(values), signers: try SigningFlags.signers(values),
      balancers: try BalancerFlags.settings(values),
      signToken: try SigningFlags.tokenSigner(values))
    return values.isGiven("only") ? try selectReconcilers(values.listValue("only"), from: all) : all
  }

  private func selectReconcilers(_ requestedNames: [String], from reconcilers: [any Reconciler])
    throws
    -> [any Reconciler]
  {
    let names = reconcilers.map(\.name)
    for name in requestedNames where !names.contains(name) {
      let hint =
        SpellingSuggester.nearest(to: name, among: names).map { "; did you mean \($0)?" } ?? "."
      throw InvalidFlagError(
        "--only: unknown controller \"\(name)\"\(hint) Available: \(names.joined(separator: ", "))")
    }
    if requestedNames.isEmpty {
      throw InvalidFlagError(
        "--only: expected one or more controller names: \(names.joined(separator: ", "))")
    }
    return reconcilers.filter { requestedNames.contains($0.name) }
  }

  private func apiServers(_ values: FlagValues) throws -> APIServerInfo {
    var info = APIServerInfo()
    let root = try readCertificates("root-ca-file", values)
    let agents = try readCertificates("kubelet-certificate-authority", values)
    info.rootCertificates = root
    if !root.isEmpty, !agents.isEmpty, agents != root {
      info.rootCertificates += (root.utf8.last == UInt8(ascii: "\n") ? "" : "\n") + agents
    }
    info.clientCertificates = try readCertificates("client-ca-file", values)
    info.proxyCertificates = try readCertificates("requestheader-client-ca-file", values)
    info.proxyNames = values.listValue("requestheader-allowed-names")
    for text in values.listValue("api-servers") {
      guard let address = SocketAddress(flag: text), address.port > 0 else {
        throw InvalidFlagError(
          "--api-servers: expected IP addresses and ports, such as 192.0.2.10:6443")
      }
      info.endpoints.append(.init(address: "\(address.host)", port: Int64(address.port)))
    }
    return info
  }

  /// Returns the PEM text of the file that a flag names, or "" if the flag is unset.
  private func readCertificates(_ flag: String, _ values: FlagValues) throws -> String {
    guard values.isGiven(flag) else { return "" }
    let path = values.text(flag)
    let pem = try InvalidFlagError.withContext("--\(flag): \(path)") { try Files.read(path) }
    guard (try? Certificate(pem: pem)) != nil else {
      throw InvalidFlagError("--\(flag): \(path): no PEM certificate found")
    }
    return pem.text
  }

  private func leaseFile(_ values: FlagValues, _ logger: Logger) throws(Errno) -> LeaseFile? {
    guard values.isGiven("lease-file") else { return nil }
    let file = try LeaseFile(values.text("lease-file"))
    if file == nil {
      logger.warn(
        "ignoring --lease-file because another process has locked the file",
        ["path": values.text("lease-file")])
    }
    return file
  }

  private func serve(
    _ values: FlagValues, _ selected: [any Reconciler], on address: SocketAddress, logger: Logger
  ) throws {
    Machine.retainFreedMemory(blockBytes: 1 << 20, freeBytes: 2 << 20)
    let loop = try EventLoop()
    try loop.respondToLivenessProbes()
    let shutdown = GracefulShutdown(loop: loop) {
      logger.info("shutting down; leaving leader election")
    }
    let signals = try loop.handleTermination { shutdown.begin() }
    let client = try values.storeClient(loop: loop, role: name)
    let host = values.text("host")
    var configuration = ControlComponent.Configuration(
      identity: "\(name)-\(Machine.processID)" + (host.isEmpty ? "" : "@" + host),
      reconcilers: selected, entropy: Machine.randomUInt64())
    configuration.hasServiceAccounts = isControllerManager
    configuration.hasAdmissionRules = true
    configuration.isColdStandby = values.boolean("cold-standby")
    configuration.leaseSeconds =
      values.duration("leader-elect-lease-duration").milliseconds / 1000
    let api = try values.apiAccess(servers: "master")
    let process = ComponentProcess(
      configuration, client: client, loop: loop, logger: logger,
      leaseFile: try leaseFile(values, logger),
      usage: api.map { PodMetricsClient(servers: $0.endpoints, settings: $0.settings, loop: loop) },
      delegation: api.map {
        RemoteAdmissionClient(servers: $0.endpoints, settings: $0.settings, loop: loop)
      }, runExternalCall: try ExternalProgramRunner(loop: loop).run)
    let port = try HealthServer.startListening(
      on: address, isDefault: !values.isGiven("metrics-address"), loop: loop, logger: logger,
      metrics: { process.metricsPage }, notReadyReasons: { process.notReadyReasons })
    logger.info(
      "\(name) started",
      [
        "reconcilers": selected.map(\.name).joined(separator: ","), "metrics": port.address,
        "store": client.endpoints.map(\.text).joined(separator: ","), "pid": Machine.processID,
      ])
    shutdown.stop = process.stop
    process.start()
    loop.run()
    port.close()
    signals.close()
  }
}
