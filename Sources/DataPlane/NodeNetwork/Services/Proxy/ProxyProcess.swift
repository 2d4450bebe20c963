import Base
public import EventLoop
import Linux
import NetworkModel
public import NodeNetworkCore
import StoreClient

/// Runs one `ProxyCore` on a real kernel.
///
///     NetworkRecordSource ---------\                 /--> ProxyKernelWriter
///     HostAddressMonitor ---+--> ProxyCore --+
///     StoreEffectExecutor -/                 \--> StoreEffectExecutor (status report)
///
/// A change is written to the kernel in the loop iteration in which it arrives. All methods must be
/// called on the loop's thread.
public final class ProxyProcess {
  private let loop: EventLoop
  private let logger: Logger
  private let kernel: ProxyKernelWriter
  private let host: CoreHost<ProxyCore>
  private let metrics: ProxyMetrics
  private let caller: StoreEffectExecutor?
  private let balancer: LoadBalancerNodeComponent
  private let recordSource: NetworkRecordSource
  private let ingress: IngressServer?
  private let bgp: BGPSpeaker?
  private let keyPublisher: WireGuardKeyPublisher?
  private var addresses: HostAddressMonitor?
  private var onStopped: (() -> Void)?
  private var hasTunedConntrack = false
  private(set) var lastWriteTime = WallTime(milliseconds: 0)

  /// Creates a proxy that starts working when the loop runs.
  public init(
    _ settings: ProxySettings, origin: NetworkRecordSource.Origin, loop: EventLoop, logger: Logger
  ) throws {
    self.loop = loop
    self.logger = logger
    kernel = try ProxyKernelWriter(settings)
    metrics = ProxyMetrics(mode: kernel.mode.rawValue)
    let client: StoreClient? = if case .store(let client) = origin { client } else { nil }
    let configuration = ProxyCore.Configuration(
      node: settings.node, networks: settings.networks, mode: kernel.mode,
      syncPeriod: settings.syncPeriod, hasStore: client != nil)
    let host = CoreHost(ProxyCore(configuration, entropy: Machine.randomUInt64()), on: loop)
    self.host = host
    host.core.crashContext.reportCrashes()
    caller = client.map {
      StoreEffectExecutor(client: $0, logger: logger) { host.enqueue(.store($0)) }
    }
    ingress = try client.map {
      try IngressServer(
        node: settings.node, networks: settings.networks, client: $0, loop: loop, logger: logger
      ) {
        host.enqueue(.ingressApplied(revision: $0))
      }
    }
    balancer = LoadBalancerNodeComponent(
      node: settings.node, client: client, loop: loop, logger: logger
    ) {
      host.core.notReadyReason == nil
    }
    // An earlier proxy may have left BIRD running.
    if !settings.bgp.isEnabled { try BGPSpeaker.stopAndRemoveFiles() }
    let bgp = settings.bgp.isEnabled ? try BGPSpeaker(settings, loop: loop) : nil
    bgp?.onFamiliesChange = balancer.setBGPFamilies
    let keyPublisher =
      settings.overlay == .wireguard
      ? client.map { WireGuardKeyPublisher(node: settings.node, client: $0, logger: logger) } : nil
    (self.bgp, self.keyPublisher) = (bgp, keyPublisher)
    let cache = try settings.dataDirectory.map { directory in
      try ServiceDiskCache(in: directory, settings, loop: loop, logger: logger) {
        host.enqueue(.cached($0))
      }
    }
    recordSource = try NetworkRecordSource(origin, loop: loop, logger: logger) {
      [ingress, balancer] in
      bgp?.apply($0)
      keyPublisher?.apply($0)
      host.enqueue(.batch(cache?.saveAndReturnChangesToApply($0) ?? $0))
      ingress?.apply($0)
      balancer.apply($0)
    }
    host.setEffectHandler { [weak self] in self?.perform($0) }
    if ingress != nil { host.enqueue(.ingressApplied(revision: 0)) }
    addresses = try HostAddressMonitor(loop: loop) { [weak self] in self?.readHostAddresses() }
    setHostAddresses(try HostAddressMonitor.readAddresses())
  }

  public var mode: ProxyMode { kernel.mode }

  public var notReadyReasons: [String] {
    if let reason = host.core.notReadyReason { return [reason] }
    return host.core.usesCache ? ["the store has not responded yet; using cached Services"] : []
  }

  /// Whether the kernel has the proxy's rules, which may come from the disk cache.
  var isForwarding: Bool { host.core.notReadyReason == nil }

  public var metricsPage: String {
    metrics.frontends.set(host.core.frontendCount)
    metrics.repairs.increment(by: UInt64(host.core.report.repairs) - metrics.repairs.value)
    return metrics.registry.render()
  }

  /// The request metrics, which name the hosts, paths and Services of all namespaces.
  public var ingressMetricsPage: String { ingress?.metricsPage ?? "" }

  /// Deletes the status report, then runs `body`. The rules stay, so traffic is not interrupted.
  public func stop(then body: @escaping () -> Void) {
    onStopped = body
    recordSource.close()
    ingress?.close()
    bgp?.close()
    keyPublisher?.close()
    addresses?.close()
    host.enqueue(.stop)
  }

  private func setHostAddresses(_ addresses: Set<IPAddress>) {
    host.enqueue(.hostAddresses(addresses))
    ingress?.setHostAddresses(addresses)
  }

  private func readHostAddresses() {
    // Ignore errors, because the next periodic check repeats this and reports them.
    try? kernel.restoreFilter()
    do { setHostAddresses(try HostAddressMonitor.readAddresses()) } catch {
      logger.warn(
        "failed to read the host's addresses; node ports keep using the previous addresses",
        ["error": error])
      _ = loop.schedule(after: .seconds(5)) { [weak self] in self?.readHostAddresses() }
    }
  }

  private func perform(_ effect: ProxyCore.Effect) {
    switch effect {
    case .write(let update): applyKernelUpdate(update)
    case .revisionApplied(let revision):
      // Log every sync at info level only if the Services come from a file, because the file's
      // writer waits for this message. With a store, it would flood the log.
      let level: LogLevel = caller == nil || metrics.revision.value == 0 ? .info : .debug
      logger.log(level, "synced Service rules", ["revision": revision])
      metrics.revision.set(revision)
      balancer.startAnnouncing()
      bgp?.advertiseRoutes()
    case .store(let effect): caller?.perform(effect)
    case .wake(let due): host.scheduleTick(at: due)
    case .log(let note): logger.log(note.isWarning ? .warn : .info, note.text, pairs: note.fields)
    case .stopped:
      host.close()
      caller?.close()
      onStopped.take()?()
    }
  }

  private func applyKernelUpdate(_ update: KernelUpdate) {
    let startTime = Machine.now()
    do {
      var outcome = try kernel.apply(update, now: startTime)
      outcome.problems += bgp?.sessions.problems ?? []
      if let key = kernel.wireGuardKey { keyPublisher?.publish(key) }
      host.enqueue(.written(outcome))
      metrics.writeSeconds.observe(Machine.now() - startTime)
      lastWriteTime = Machine.wallTime()
      metrics.lastWrite.set(lastWriteTime.milliseconds / 1000)
      // The conntrack sysctls exist only after the first rules have loaded the kernel module.
      if !hasTunedConntrack { ConntrackSysctl.applyAll(logger: logger) }
      hasTunedConntrack = true
    } catch {
      metrics.failures.increment()
      host.enqueue(.writeFailed(reason: error.description))
    }
  }
}
