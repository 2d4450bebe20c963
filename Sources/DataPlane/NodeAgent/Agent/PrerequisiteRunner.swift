import Base
import Cryptography
import EventLoop
import ImageStore
import ImageStoreCore
import Linux
import NodeAgentCore
import Objects
import Transport

/// Carries out the core's `PrerequisiteCommand`s: by worker threads on the host, by the image
/// service and by the API server. On the loop's thread only.
final class PrerequisiteRunner {
  let images: ImageService
  let apiServer: APIServerClient
  private let configuration: AgentConfiguration
  private let loop: EventLoop
  private(set) var work: HostWork
  /// Called when the node's CSI drivers or devices have changed.
  var onPluginsChange: () -> Void = {}
  private var startedPlugins: NodePlugins?
  private let logger: Logger
  private let makers: WorkerPool
  /// Removals and measurements wait for the kernel or walk whole trees; no start waits behind them.
  private let cleaners: WorkerPool
  /// A volume may take minutes to grow; no pod waits behind that unless the volume is its own.
  private let provisioners: WorkerPool
  private let warmer: CgroupLockWarmer
  private let deliver: (_ uid: String, PrerequisiteEvent) -> Void
  private var foundRuntime: OCIRuntime?
  private var repairs: RepeatingTimer?
  private var sweeps: RepeatingTimer?
  private var unusedLayers: [String: Int] = [:]

  /// The proxy looks for drift as often.
  private static let repairInterval = Duration.seconds(10)

  init(
    _ configuration: AgentConfiguration, loop: EventLoop, logger: Logger,
    deliver: @escaping (_ uid: String, PrerequisiteEvent) -> Void
  ) throws(Errno) {
    self.configuration = configuration
    self.loop = loop
    self.deliver = deliver
    self.logger = logger
    work = HostWork(network: PodNetwork(configuration.network, nodeFolder: configuration.folder))
    makers = try WorkerPool(threads: 8)
    cleaners = try WorkerPool(threads: 4)
    provisioners = try WorkerPool(threads: 2)
    warmer = try CgroupLockWarmer()
    images = try ImageService(
      folder: configuration.imageFolder, registriesFile: configuration.registriesFile,
      cluster: configuration.apiServers?.settings.tls?.settings,
      network: configuration.pullNetwork, loop: loop, logger: logger.named("images"))
    images.collectionPolicy = configuration.imageCollection
    apiServer = APIServerClient(configuration, loop: loop, logger: logger)
    if let providers = configuration.credentialProviders {
      images.credentials = { providers.credentials(for: $0, logger: logger.named("images")) }
    }
    repairs = loop.scheduleRepeating(every: Self.repairInterval) { [weak self] in
      self?.repairNetwork(logger)
    }
    sweeps = loop.scheduleRepeating(every: KeptLayers.sweepInterval) { [weak self] in
      self?.sweepLayers()
    }
  }

  private func sweepLayers() {
    let layers = KeptLayers(node: NodeDirectory(configuration.folder))
    loop.offload(to: cleaners) { [unusedLayers] in
      Result { try layers.sweep(after: unusedLayers) }
    } completion: { [weak self] outcome in
      self?.unusedLayers = (try? outcome.get()) ?? [:]
      guard case .failure(let error) = outcome else { return }
      self?.logger.warn("failed to remove the files of deleted containers", ["error": "\(error)"])
    }
  }

  private func repairNetwork(_ logger: Logger) {
    guard foundRuntime != nil else { return }
    loop.offload(
      to: cleaners, { [work] in Result { () throws(HostFailure) in try work.network.repair() } },
      completion: { outcome in
        guard case .failure(let failure) = outcome else {
          return ProcessProblems.set([], of: "pod network")
        }
        logger.warn("failed to repair the pod network", ["error": failure.message])
        let fix =
          "check 'ip rule', 'ip route' and the host's network manager; see 'keelson help "
          + "host-networks'"
        ProcessProblems.set([Problem(.podNetwork, failure.message, fix: fix)], of: "pod network")
      })
  }

  func close() {
    repairs?.cancel()
    sweeps?.cancel()
    startedPlugins?.close()
    images.close()
    apiServer.close()
  }

  /// The host's OCI runtime, or why it has none. It is looked for until it is found, so that a
  /// package may be installed under an agent that runs.
  func runtime() -> Result<OCIRuntime, HostFailure> {
    if let foundRuntime { return .success(foundRuntime) }
    let outcome = OCIRuntime.find(
      nodeFolder: configuration.folder, handlers: configuration.runtimeHandlers)
    if case .success(let runtime) = outcome { foundRuntime = runtime }
    return outcome
  }

  /// Returns the plugins, or why the node has none. They are started at the first call that can do
  /// so, because an agent must also start on a full disk.
  func plugins() -> Result<NodePlugins, HostFailure> {
    guard configuration.runtime == .containers else {
      return .failure(HostFailure("NFS and CSI volumes require a node with --runtime containers"))
    }
    return Result { () throws(HostFailure) in
      if let startedPlugins { return startedPlugins }
      let plugins = try trying(to: "set up the directory for plugins") { () throws(Errno) in
        try NodePlugins(
          NodeDirectory(configuration.folder), apiServer: apiServer, loop: loop,
          logger: logger.named("plugins"))
      }
      plugins.onChange = { [weak self] in self?.onPluginsChange() }
      (startedPlugins, work.externalVolumes, work.claims) = (
        plugins, plugins.volumes, plugins.claims
      )
      return plugins
    }
  }

  func perform(_ command: PrerequisiteCommand, for uid: String) {
    let folder = PodDirectory("\(configuration.podsFolder)/\(uid)")
    let answer = { [deliver] event in deliver(uid, event) }
    switch command {
    case .host(let step): take(step, in: folder) { answer(.host($0)) }
    case .image(let container, let request):
      images.provide(
        request, holder: folder.path,
        progress: { answer(.pulling(container: container, request, $0)) },
        completion: { answer(.image(container: container, request, $0)) })
    case .token(let request): apiServer.token(request) { answer(.token(request, $0)) }
    case .mount(let request):
      switch plugins() {
      case .success(let plugins): plugins.mount(request) { answer(.mounted(request, failure: $0)) }
      case .failure(let failure): answer(.mounted(request, failure: failure))
      }
    case .measure(let request): startedPlugins?.measure(request) { answer(.measured(request, $0)) }
    case .files(let container, let files):
      loop.offload(
        to: makers,
        { Result { () throws(HostFailure) in try EnvironmentFile.read(files, of: folder) } },
        completion: { answer(.files(container: container, $0)) })
    case .devices(let request):
      let finish = { answer(.devices(container: request.container, $0)) }
      guard configuration.runtime == .containers else { return finish(.success(ContainerEdits())) }
      switch plugins() {
      case .success(let plugins): plugins.allocate(request, for: folder, completion: finish)
      case .failure(let failure): finish(.failure(failure))
      }
    }
  }

  func perform(
    _ order: VolumeOrder, forVolume name: String, completion: @escaping (VolumeOutcome) -> Void
  ) {
    guard order.isForCSI else {
      let volume = LocalVolume(name, of: NodeDirectory(configuration.folder))
      let keeps = configuration.deletedVolumeRetention > .zero
      return loop.offload(
        to: provisioners, { volume.carryOut(order, keepsDeleted: keeps) }, completion: completion)
    }
    switch plugins() {
    case .success(let plugins): plugins.carryOut(order, forVolume: name, completion: completion)
    case .failure where order == .release && configuration.runtime != .containers:
      completion(.deleted)
    case .failure(let failure): completion(.failed(failure.message))
    }
  }

  private func take(
    _ step: HostStep, in folder: PodDirectory, completion: @escaping (HostStep.Answer) -> Void
  ) {
    if case .makeSandbox = step, case .failure(let lack) = runtime() {
      return completion(.failed(lack))
    }
    var pool =
      switch step {
      case .makeSandbox, .attachNetwork, .writeVolumes: makers
      case .measureStorage, .remove: cleaners
      }
    if step == .remove(.volumes), MountRecords(of: folder).exists || ClaimPreparer.hasClaims(folder)
    {
      switch plugins() {
      case .success(let plugins): pool = plugins.workers
      case .failure(let failure): return completion(.failed(failure))
      }
    }
    if pool === makers { warmer.warm() }
    loop.offload(
      to: pool, { [work] in work.take(step, in: folder) },
      completion: { [apiServer] answer in
        if case .attachNetwork(let spec, _) = step, case .addresses = answer,
          let warning = PodNetwork.bandwidthWarning(for: folder, spec)
        {
          apiServer.record(warning)
        }
        completion(answer)
      })
  }
}
