import Base
import Cryptography
import EventLoop
import ImageStore
import ImageStoreCore
import Linux
import NodeAgentCore
import Objects
import Transport

/// Executes `PrerequisiteCommand`s, using worker threads, the image service and the API server. Use
/// it only on the loop's thread.
final class PodPrerequisiteExecutor {
  let images: ImageService
  let apiServer: APIServerClient
  private let configuration: AgentConfiguration
  private let loop: EventLoop
  private(set) var executor: HostOperationExecutor
  /// Called when the node's CSI drivers or devices have changed.
  var onPluginsChange: () -> Void = {}
  /// Returns the pods for the pod resources API.
  var listPods: () -> [PodResourcesAPI.PodEntry] = { [] }
  private var startedPlugins: NodePlugins?
  private let logger: Logger
  private let setupPool: WorkerPool
  /// A separate pool for removals and measurements, which block in the kernel or walk large trees
  /// and must not delay pod starts.
  private let cleanupPool: WorkerPool
  /// A separate pool for volume operations. Expanding a volume may take minutes, which must not
  /// delay the pods that do not use it.
  private let volumePool: WorkerPool
  private let warmer: CgroupMigrationWarmUp
  private let deliver: (_ uid: String, PrerequisiteEvent) -> Void
  private var cachedRuntime: OCIRuntime?
  private var repairTimer: RepeatingTimer?
  private var layerCleanupTimer: RepeatingTimer?
  private var unusedLayers: [String: Int] = [:]

  /// The interval for restoring the pod network's rules and routes, the same as in the proxy.
  private static let repairInterval = Duration.seconds(10)

  init(
    _ configuration: AgentConfiguration, loop: EventLoop, logger: Logger,
    deliver: @escaping (_ uid: String, PrerequisiteEvent) -> Void
  ) throws(Errno) {
    self.configuration = configuration
    self.loop = loop
    self.deliver = deliver
    self.logger = logger
    executor = HostOperationExecutor(
      network: PodNetwork(configuration.network, nodeDirectory: configuration.directory))
    setupPool = try WorkerPool(threads: 8)
    cleanupPool = try WorkerPool(threads: 4)
    volumePool = try WorkerPool(threads: 2)
    warmer = try CgroupMigrationWarmUp()
    images = try ImageService(
      directory: configuration.imageDirectory, registriesFile: configuration.registriesFile,
      cluster: configuration.apiServers?.settings.tls.map {
        ClusterRegistryAccess(serviceRange: configuration.network.serviceRange, tls: $0.settings)
      },
      network: configuration.pullNetwork, loop: loop, logger: logger.named("images"))
    images.gcPolicy = configuration.imageGCPolicy
    apiServer = APIServerClient(configuration, loop: loop, logger: logger)
    if let providers = configuration.credentialProviders {
      images.credentials = { providers.credentials(for: $0, logger: logger.named("images")) }
    }
    repairTimer = loop.scheduleRepeating(every: Self.repairInterval) { [weak self] in
      self?.repairNetwork()
    }
    layerCleanupTimer = loop.scheduleRepeating(every: PersistentWritableLayers.sweepInterval) {
      [weak self] in
      self?.removeUnusedLayers()
    }
  }

  private func removeUnusedLayers() {
    let layers = PersistentWritableLayers(node: NodeDirectory(configuration.directory))
    loop.runInBackground(to: cleanupPool) { [unusedLayers] in
      Result { try layers.removeUnreferencedLayers(after: unusedLayers) }
    } completion: { [weak self] outcome in
      self?.unusedLayers = (try? outcome.get()) ?? [:]
      guard case .failure(let error) = outcome else { return }
      self?.logger.warn("failed to remove the files of deleted containers", ["error": "\(error)"])
    }
  }

  private func repairNetwork() {
    guard cachedRuntime != nil else { return }
    loop.runInBackground(to: cleanupPool) { [executor] in
      Result { () throws(HostOperationError) in try executor.network.repairTablesAndRoutes() }
    } completion: { [logger] outcome in
      guard case .failure(let failure) = outcome else {
        return ProcessProblemsFile.set([], of: "pod network")
      }
      logger.warn("failed to repair the pod network", ["error": failure.message])
      let fix =
        "check 'ip rule', 'ip route' and the host's network manager; see 'keelson help "
        + "host-networks'"
      ProcessProblemsFile.set(
        [OperationalProblem(.podNetwork, failure.message, fix: fix)], of: "pod network")
    }
  }

  func close() {
    repairTimer?.cancel()
    layerCleanupTimer?.cancel()
    startedPlugins?.close()
    images.close()
    apiServer.close()
  }

  /// Returns the host's OCI runtime, or why there is none. The search is repeated until it
  /// succeeds, so a runtime can be installed while the agent is running.
  func findOCIRuntime() -> Result<OCIRuntime, HostOperationError> {
    if let cachedRuntime { return .success(cachedRuntime) }
    let outcome = OCIRuntime.find(
      nodeDirectory: configuration.directory, handlers: configuration.runtimeHandlers)
    if case .success(let runtime) = outcome { cachedRuntime = runtime }
    return outcome
  }

  /// Returns the plugins, or why the node has none. They are started lazily and retried on each
  /// call, because an agent must be able to start on a full disk.
  func nodePlugins() -> Result<NodePlugins, HostOperationError> {
    guard configuration.runtime == .containers else {
      return .failure(
        HostOperationError("NFS and CSI volumes require a node with --runtime containers"))
    }
    return Result { () throws(HostOperationError) in
      if let startedPlugins { return startedPlugins }
      let plugins = try mapErrnoToHostFailure(to: "set up the directory for plugins") {
        () throws(Errno) in
        try NodePlugins(
          NodeDirectory(configuration.directory), apiServer: apiServer, loop: loop,
          logger: logger.named("plugins"), listPods: listPods)
      }
      plugins.onChange = { [weak self] in self?.onPluginsChange() }
      (startedPlugins, executor.externalVolumes, executor.claims) = (
        plugins, plugins.volumes, plugins.claims
      )
      return plugins
    }
  }

  func perform(_ command: PrerequisiteCommand, for uid: String) {
    let directory = PodDirectory("\(configuration.podsDirectory)/\(uid)")
    let respond = { [deliver] event in deliver(uid, event) }
    switch command {
    case .host(let step): run(step, in: directory) { respond(.host($0)) }
    case .image(let container, let request):
      // The pull would fail too, with a less useful reason.
      if Machine.userID != 0, case .failure(let error) = findOCIRuntime() {
        return loop.submitLocally {
          respond(.image(container: container, request, .failed(error.message)))
        }
      }
      images.ensureImage(
        request, holder: directory.path,
        progress: { respond(.pulling(container: container, request, $0)) },
        completion: { respond(.image(container: container, request, $0)) })
    case .token(let request): apiServer.requestToken(request) { respond(.token(request, $0)) }
    case .mount(let request):
      switch nodePlugins() {
      case .success(let plugins): plugins.mount(request) { respond(.mounted(request, failure: $0)) }
      case .failure(let failure): respond(.mounted(request, failure: failure))
      }
    case .measure(let request):
      startedPlugins?.measureVolume(request) { respond(.measured(request, $0)) }
    case .files(let container, let files):
      loop.runInBackground(to: setupPool) {
        Result { () throws(HostOperationError) in
          try VolumeEnvironmentFile.read(files, of: directory)
        }
      } completion: {
        respond(.files(container: container, $0))
      }
    case .checkMounts(let container, let mounts):
      // A check blocks while a volume's server is down, which must not delay other pods.
      loop.runInBackground(to: startedPlugins?.workers ?? setupPool) {
        VolumeDirectories(directory).checkMounts(mounts, container: container)
      } completion: {
        respond(.mountsChecked(container: container, failure: $0))
      }
    case .devices(let request):
      let finish = { respond(.devices(container: request.container, $0)) }
      guard configuration.runtime == .containers else { return finish(.success(ContainerEdits())) }
      switch nodePlugins() {
      case .success(let plugins): plugins.allocate(request, for: directory, completion: respond)
      case .failure(let failure): finish(.failure(failure))
      }
    }
  }

  func perform(
    _ operation: DesiredVolumeState, forVolume name: String,
    completion: @escaping (VolumeOperationResult) -> Void
  ) {
    guard operation.isForCSI else {
      let volume = LocalVolume(name, of: NodeDirectory(configuration.directory))
      let retainsDeleted = configuration.deletedVolumeRetention > .zero
      return loop.runInBackground(
        to: volumePool, { volume.execute(operation, retainsDeleted: retainsDeleted) },
        completion: completion)
    }
    switch nodePlugins() {
    case .success(let plugins): plugins.execute(operation, forVolume: name, completion: completion)
    case .failure where operation == .release && configuration.runtime != .containers:
      completion(.deleted)
    case .failure(let failure): completion(.failed(failure.message))
    }
  }

  func refreshVolumeLimit(of driver: String) { startedPlugins?.refreshVolumeLimit(of: driver) }

  private func run(
    _ step: HostOperation, in directory: PodDirectory,
    completion: @escaping (HostOperation.Outcome) -> Void
  ) {
    if case .createSandbox = step, case .failure(let failure) = findOCIRuntime() {
      return completion(.failed(failure))
    }
    var pool =
      switch step {
      case .createSandbox, .attachNetwork, .writeVolumes: setupPool
      case .measureStorage, .remove: cleanupPool
      }
    if step == .remove(.volumes),
      MountRecords(of: directory).exists || ClaimPreparer.hasClaims(directory)
    {
      switch nodePlugins() {
      case .success(let plugins): pool = plugins.workers
      case .failure(let failure): return completion(.failed(failure))
      }
    }
    if pool === setupPool { warmer.startOrExtendNoOpMoves() }
    loop.runInBackground(
      to: pool, { [executor] in executor.run(step, in: directory) },
      completion: { [apiServer] result in
        if case .attachNetwork(let spec, _) = step, case .addresses = result,
          let warning = PodNetwork.bandwidthWarning(for: directory, spec)
        {
          apiServer.record(warning)
        }
        completion(result)
      })
  }
}
