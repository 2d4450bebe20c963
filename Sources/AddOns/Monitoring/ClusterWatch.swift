import Base
import EventLoop
import JSON
import KubeClient
import KubeClientCore
import Linux
import MonitoringCore

/// Watches the cluster's objects, and rediscovers the targets on a worker thread when they change.
final class ClusterWatch {
  private var copies: [String: CollectionCache] = [:]
  private var watches: [String: Task<Void, Never>] = [:]
  private var reportedProblems: Set<DiscoveryProblem> = []
  private var lastWarning: Instant?
  private var isDiscovering = false
  private var hasChanged = false
  private var onDiscovery: ((TargetDiscovery) -> Void)?
  private let settings: MonitorSettings
  private let worker: WorkerPool
  private let client: APIClient
  private let loop: EventLoop
  private let logger: Logger

  /// The time for which changes are batched, because a rollout causes hundreds each second.
  private static let debounceDelay = Duration.milliseconds(500)
  /// The minimum interval between warnings, because all watches fail together and repeatedly.
  private static let warningInterval = Duration.seconds(60)
  /// The maximum number of Events from one run of target discovery. All problems are logged.
  private static let eventsMax = 100

  init(_ settings: MonitorSettings, client: APIClient, loop: EventLoop, logger: Logger)
    throws(Errno)
  {
    worker = try WorkerPool(threads: 1)
    self.settings = settings
    self.client = client
    self.loop = loop
    self.logger = logger
  }

  func start(onDiscovery: @escaping (TargetDiscovery) -> Void) {
    self.onDiscovery = onDiscovery
    setWatchedPaths(Set(ClusterObjects.Collection.allCases.map(\.rawValue)))
  }

  func stop() {
    onDiscovery = nil
    setWatchedPaths([])
  }

  /// Renders the kube-state-metrics series of the cluster's objects on a worker thread. Fails if
  /// the API server does not respond, because the watches would then silently have old objects.
  func renderStateMetrics(completion: @escaping (MetricsFetcher.Outcome) -> Void) {
    let resume = LoopBound(
      { [self] (failure: APIFailure?) in
        guard let failure else { return renderCachedObjects(completion: completion) }
        completion(.failure(.requestFailed(reason: "the cluster's state is unknown: \(failure)")))
      }, on: loop)
    let probe = APIQuery(key: "", path: "/livez")
    // The task is never cancelled, because the request's timeout limits its duration.
    Task(executorPreference: loop) { [client, loop] in
      let result = await client.fetch(probe)
      loop.submit {
        if case .failure(let failure) = result { resume.value(failure) } else { resume.value(nil) }
      }
    }
  }

  private func renderCachedObjects(completion: @escaping (MetricsFetcher.Outcome) -> Void) {
    // Without authentication, every pod can read all series.
    computeOnWorker { [showsNames = settings.requiresToken] in
      StateMetrics.renderMetrics(of: $0, showsNames: showsNames)
    } then: {
      completion(.success(ScrapeResponse($0)))
    }
  }

  private func setWatchedPaths(_ paths: Set<String>) {
    for (path, watch) in watches where !paths.contains(path) {
      watch.cancel()
      (watches[path], copies[path]) = (nil, nil)
    }
    let owner = LoopBound(self, on: loop)
    for path in paths where watches[path] == nil {
      let showsAddresses =
        settings.requiresToken && path == ClusterObjects.Collection.endpoints.rawValue
      let isMetadataOnly = Self.isMetadataOnly(path) && !showsAddresses
      watches[path] = Task(executorPreference: loop) { [client, loop] in
        for await received in client.watchCollection(path, metadataOnly: isMetadataOnly) {
          let change = isMetadataOnly ? received.mapObjects(ClusterObjects.identity) : received
          loop.submit { owner.value.handle(change, at: path) }
        }
      }
    }
  }

  private static func isMetadataOnly(_ path: String) -> Bool {
    ClusterObjects.Collection(rawValue: path)?.isMetadataOnly == true
  }

  private func handle(_ change: CollectionChange, at path: String) {
    guard watches[path] != nil else { return }
    if case .interrupted(let failure) = change { return logFailure(of: failure, at: path) }
    copies[path, default: CollectionCache()].apply(change)
    // These objects define no targets.
    guard !Self.isMetadataOnly(path) else { return }
    hasChanged = true
    scheduleDiscovery()
  }

  private func logFailure(of failure: APIFailure, at path: String) {
    if let lastWarning, loop.now - lastWarning < Self.warningInterval { return }
    lastWarning = loop.now
    logger.warn(
      "failed to watch the API server for scrape targets; keeping the current targets",
      ["path": path, "reason": failure])
  }

  private func scheduleDiscovery() {
    guard hasChanged, !isDiscovering else { return }
    isDiscovering = true
    _ = loop.schedule(after: Self.debounceDelay) { [self, settings] in
      hasChanged = false
      computeOnWorker(
        {
          TargetDiscovery(
            $0, interval: settings.interval, nodePages: settings.nodePages,
            hostMetricsNode: settings.hostMetricsNode)
        },
        then: apply)
    }
  }

  private func apply(_ discovery: TargetDiscovery) {
    guard let onDiscovery else { return }
    onDiscovery(discovery)
    setWatchedPaths(discovery.watchedPaths)
    report(discovery.problems.filter { !reportedProblems.contains($0) })
    reportedProblems = Set(discovery.problems)
    isDiscovering = false
    scheduleDiscovery()
  }

  func report(_ problems: [DiscoveryProblem]) {
    guard !problems.isEmpty else { return }
    for problem in problems { logger.warn(problem.message, ["object": problem.object]) }
    // The task is never cancelled, because it exits at its first failure or timeout.
    Task(executorPreference: loop) { [client, logger] in
      do {
        for problem in problems.prefix(ClusterWatch.eventsMax) {
          try await client.create(
            problem.kubernetesEvent(at: Machine.wallTime()), in: problem.eventsPath)
        }
      } catch {
        logger.warn(
          "failed to create an Event that reports an invalid scrape configuration",
          ["reason": "\(error)"])
      }
    }
  }

  private func computeOnWorker<Value: Sendable>(
    _ work: @escaping @Sendable (ClusterObjects) -> Value,
    then completion: @escaping (Value) -> Void
  ) {
    let copies = copies
    loop.runInBackground(
      to: worker, { work(ClusterObjects(copies.mapValues(\.objects))) }, completion: completion)
  }
}
