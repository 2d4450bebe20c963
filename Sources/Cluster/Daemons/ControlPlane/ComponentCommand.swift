import Base
import CommandKit
import Crypto
import EtcdAPI
import EventLoop
import Linux
import ReconcilerKit
import ReconcilerRuntime
import ReconcilerRuntimeCore
import Reconcilers
import StoreClient
import Transport

/// A subcommand that runs reconcilers until it is told to end.
struct ComponentCommand: Sendable {
  let name: String
  /// Where health and metrics are served: the port that Kubernetes gives the component.
  let metricsAddress: String
  /// It makes pods and what every namespace holds, and `--only` chooses among its reconcilers.
  let isControllerManager: Bool

  func command(summary: String) -> Command {
    Command(name, summary: summary, flags: { declaredFlags }, run: { run($0, $1) })
  }

  private var declaredFlags: FlagSet {
    var flags = FlagSet(command: "keelson \(name)", environmentPrefixes: ["KEELSON_"])
    flags.declareStoreFlags()
    if isControllerManager {
      declareControllerManager(in: &flags)
    } else {
      flags.declare("config", .text, help: "a KubeSchedulerConfiguration: profiles and weights")
    }
    flags.declare(
      "master", .repeated,
      help: "HOST:PORT of API servers, comma-separated: they show writes to webhooks"
        + (isControllerManager ? ", and tell autoscalers how much pods use" : ""))
    flags.declare("api-cacert", .text, help: "PEM certificates of those API servers' authority")
    flags.declare("api-cert", .text, help: "PEM certificate for them: CN is system:kube-\(name)")
    flags.declare("api-key", .text, help: "PEM key of that certificate")
    flags.declare(
      "metrics-address", .text, default: metricsAddress,
      help: "where /healthz, /livez, /readyz and /metrics are served; a free port is used if the "
        + "port is 0, or if the default is in use")
    flags.declare(
      "leader-elect-lease-duration", .duration, default: "10s",
      help: "how long a leader that died keeps its place, in whole seconds")
    flags.declare("host", .text, help: "this copy's host, which then follows its name in elections")
    flags.declare(
      "lease-file", .text,
      help: "a file for this copy alone: one that is killed and started again then finds its place "
        + "there and ends it at once")
    flags.declare("log-level", .text, default: "info", help: "debug, info, warn or error")
    return flags
  }

  private func run(_ flags: FlagSet, _ arguments: [String]) -> Int32 {
    runCommand(flags, arguments, environment: environmentVariables()) { values in
      let lease = values.duration("leader-elect-lease-duration")
      guard lease >= .seconds(2), lease <= .seconds(600) else {
        complain("--leader-elect-lease-duration: 2s to 10m")
        return 2
      }
      do throws(BadFlag) {
        let logger = Logger(name, minimum: try values.logLevel())
        guard let chosen = try reconcilers(values, logger) else { return 2 }
        let address = try values.socketAddress("metrics-address")
        return serve(values, chosen, on: address, logger: logger)
      } catch {
        complain(error.message)
        return 2
      }
    }
  }

  private func declareControllerManager(in flags: inout FlagSet) {
    let names = ReconcilerTable.controllerManager().map(\.name).joined(separator: ", ")
    flags.declare("only", .repeated, help: "these reconcilers, comma-separated, of: \(names)")
    flags.declare(
      "root-ca-file", .text,
      help: "PEM certificates of whoever vouches for the API servers: every namespace gets them "
        + "in the ConfigMap kube-root-ca.crt")
    flags.declare(
      "client-ca-file", .text,
      help:
        "PEM certificates of whoever vouches for the API servers' clients, for API servers of "
        + "others: the ConfigMap kube-system/extension-apiserver-authentication")
    flags.declare(
      "requestheader-client-ca-file", .text,
      help: "PEM certificates of whoever vouches for the API servers' --proxy-client-cert-file, "
        + "for that ConfigMap too")
    flags.declare(
      "requestheader-allowed-names", .repeated,
      help: "the CNs of those certificates, comma-separated (default: any that it has signed)")
    flags.declare(
      "api-servers", .repeated,
      help: "where each API server serves, comma-separated, such as 192.0.2.10:6443: the "
        + "endpoints of the Service kubernetes")
    flags.declare(
      "kube-dns-service", .boolean,
      help: "keep the Service kube-system/kube-dns, for a cluster whose nodes run `keelson dns`")
    ServiceRangeFlags.declare(in: &flags)
    AutoscalerFlags.declare(in: &flags)
    BalancerFlags.declare(in: &flags)
    SigningFlags.declare(in: &flags)
  }

  /// Returns nil after a complaint about a flag.
  private func reconcilers(
    _ values: FlagValues, _ logger: Logger
  ) throws(BadFlag) -> [any Reconciler]? {
    guard isControllerManager else {
      let configuration = try values.schedulerConfiguration("config")
      for field in configuration.mootFields {
        logger.warn("a field of --config has no effect here", ["field": field])
      }
      return ReconcilerTable.scheduler(configuration)
    }
    guard let servers = apiServers(values) else { return nil }
    let all = ReconcilerTable.controllerManager(
      apiServers: servers, hasDNS: values.boolean("kube-dns-service"),
      serviceRanges: try ServiceRangeFlags.ranges(values),
      autoscaling: try AutoscalerFlags.settings(values), signers: try SigningFlags.signers(values),
      balancers: try BalancerFlags.settings(values))
    return choose(all, values)
  }

  /// nil, said why, where `--only` names what is not there.
  private func choose(
    _ reconcilers: [any Reconciler], _ values: FlagValues
  ) -> [any Reconciler]? {
    guard values.isGiven("only") else { return reconcilers }
    let wanted = values.repeated("only").flatMap { $0.split(byte: ",").map(String.init) }
    let names = reconcilers.map(\.name)
    for name in wanted where !names.contains(name) {
      let hint = Spelling.nearest(to: name, among: names).map { "; did you mean \($0)?" } ?? "."
      complain(
        "--only: no reconciler \"\(name)\"\(hint) There are: \(names.joined(separator: ", "))")
      return nil
    }
    if wanted.isEmpty {
      complain("--only: expected names of reconcilers: \(names.joined(separator: ", "))")
      return nil
    }
    return reconcilers.filter { wanted.contains($0.name) }
  }

  /// nil, said why, where a flag cannot be read.
  private func apiServers(_ values: FlagValues) -> APIServerFacts? {
    var facts = APIServerFacts()
    guard let root = certificates("root-ca-file", values),
      let clients = certificates("client-ca-file", values),
      let proxies = certificates("requestheader-client-ca-file", values)
    else { return nil }
    facts.rootCertificates = root
    facts.clientCertificates = clients
    facts.proxyCertificates = proxies
    facts.proxyNames = values.list("requestheader-allowed-names")
    for text in values.repeated("api-servers").flatMap({ $0.split(byte: ",") }) {
      guard let address = SocketAddress(flag: String(text)), address.port > 0 else {
        complain("--api-servers: expected IP addresses and ports, such as 192.0.2.10:6443")
        return nil
      }
      facts.endpoints.append(.init(address: "\(address.host)", port: Int64(address.port)))
    }
    return facts
  }

  /// Empty where the flag is not given; nil, said why, where the file cannot be read or holds
  /// something else.
  private func certificates(_ flag: String, _ values: FlagValues) -> String? {
    guard values.isGiven(flag) else { return "" }
    let path = values.text(flag)
    do throws(Errno) {
      let pem = try Files.read(path)
      do throws(CryptoError) {
        _ = try Certificate(pem: pem)
        return pem.text
      } catch {
        complain("--\(flag): \(path): no PEM certificate")
        return nil
      }
    } catch {
      complain("--\(flag): \(path): \(error)")
      return nil
    }
  }

  private func leaseFile(_ values: FlagValues, _ logger: Logger) throws(Errno) -> LeaseFile? {
    guard values.isGiven("lease-file") else { return nil }
    let file = try LeaseFile(values.text("lease-file"))
    if file == nil {
      logger.warn("another process has the lease file", ["path": values.text("lease-file")])
    }
    return file
  }

  private func serve(
    _ values: FlagValues, _ chosen: [any Reconciler], on address: SocketAddress, logger: Logger
  ) -> Int32 {
    do {
      let loop = try EventLoop()
      let ending = Ending(loop: loop) {
        logger.info("told to end; candidates are withdrawn")
      }
      // Before any other thread runs: it must not take the signals.
      let signals = try SignalSource([.terminate, .interrupt], loop: loop) { _ in ending.begin() }
      Signal.pipe.ignore()
      let client = try values.storeClient(loop: loop, role: name)
      let host = values.text("host")
      var configuration = ControlComponent.Configuration(
        identity: "\(name)-\(Machine.processID)" + (host.isEmpty ? "" : "@" + host),
        reconcilers: chosen,
        entropy: Machine.randomWord())
      configuration.hasServiceAccounts = isControllerManager
      configuration.hasAdmissionRules = true
      configuration.leaseSeconds =
        values.duration("leader-elect-lease-duration").milliseconds / 1000
      let api = try values.apiAccess(servers: "master")
      let process = ComponentProcess(
        configuration, client: client, loop: loop, logger: logger,
        leaseFile: try leaseFile(values, logger),
        usage: api.map { UsageClient(servers: $0.endpoints, settings: $0.settings, loop: loop) },
        delegation: api.map {
          DelegationClient(servers: $0.endpoints, settings: $0.settings, loop: loop)
        }, runErrand: try ExternalCallRunner(loop: loop).run)
      let port = try HealthPort.listening(
        on: address, isDefault: !values.isGiven("metrics-address"), loop: loop,
        logger: logger, metrics: { process.metricsPage }, obstacles: { process.obstacles })
      logger.info(
        "\(name) runs",
        [
          "reconcilers": chosen.map(\.name).joined(separator: ","), "metrics": port.address,
          "store": client.endpoints.map(\.text).joined(separator: ","), "pid": Machine.processID,
        ])
      ending.stop = process.stop
      process.start()
      loop.run()
      port.close()
      signals.close()
      return 0
    } catch let error as BadFlag {
      complain(error.message)
      return 2
    } catch {
      complain("\(name): \(error)")
      return 1
    }
  }
}
