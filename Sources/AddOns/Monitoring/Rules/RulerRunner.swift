import Base
import EventLoop
import JSON
import KubeClient
import KubeClientCore
import Linux
import MonitoringCore

/// Does the I/O for `Ruler`, which evaluates alerting rules. Use it on the event loop's thread.
final class RulerRunner {
  private let host: CoreHost<Ruler>
  private var watches: [Task<Void, Never>] = []
  /// The paths of the collections about which the API server has not responded yet.
  private var unlistedPaths: Set<String> = []
  /// The number of notifications and file writes in progress.
  private var unfinishedCount = 0
  /// The threads that evaluate rule groups. There are two, so that one slow group does not block
  /// the others.
  private let evaluators: WorkerPool
  private let writer: WorkerPool
  private let sender: NotificationSender
  private var cleanupTimer: RepeatingTimer?
  private let file: String
  private let storage: SeriesStoreRunner
  private let client: APIClient
  private let loop: EventLoop
  private let logger: Logger

  private static let stopTimeMax = Duration.seconds(3)
  private static let cleanupInterval = Duration.seconds(600)

  init(
    directory: String, externalURL: String, storage: SeriesStoreRunner, client: APIClient,
    loop: EventLoop, logger: Logger
  ) throws(Errno) {
    file = directory + "/alerts.json"
    let saved = Self.loadSavedAlerts(file, logger: logger)
    host = CoreHost(Ruler(externalURL: externalURL, restoring: saved), on: loop)
    evaluators = try WorkerPool(threads: 2)
    writer = try WorkerPool(threads: 1)
    sender = try NotificationSender(client: client, loop: loop)
    self.storage = storage
    self.client = client
    self.loop = loop
    self.logger = logger
    host.setEffectHandler { [unowned self] in perform($0) }
    watchCollection("/apis/monitoring.coreos.com/v1/prometheusrules") { .rules($0) }
    watchCollection("/apis/monitoring.coreos.com/v1alpha1/alertmanagerconfigs") {
      .configurations($0)
    }
    // After an upgrade, this kind does not exist until the add-on is enabled again.
    watchCollection(Ruler.silencesPath, isOptional: true) { .silences($0) }
    cleanupTimer = loop.scheduleRepeating(every: Self.cleanupInterval) { [weak self] in
      self?.deleteObsoleteSilences()
    }
  }

  func registerHandlers(on port: PrometheusAPIServer) {
    port.isLoadingRules = { [weak self] in self?.unlistedPaths.isEmpty == false }
    port.handlers["/api/v1/alerts"] = { [host] _ in
      host.core.alertsPage(now: Machine.wallTime().milliseconds)
    }
    port.alertmanager = AlertmanagerAPIHandler(
      ruler: host, client: client, loop: loop, logger: logger)
    port.handlers["/api/v1/rules"] = { [host] parameters in
      host.core.rulesResponse(type: parameters.first { $0.0 == "type" }?.1)
    }
  }

  /// Runs the event loop until the notifications in progress are recorded in the state file, so
  /// that none is sent twice.
  func stop() {
    for watch in watches { watch.cancel() }
    cleanupTimer.take()?.cancel()
    _ = loop.run(atMost: Self.stopTimeMax, until: { unfinishedCount == 0 })
    host.close()
  }

  private static func loadSavedAlerts(_ file: String, logger: Logger) -> SavedAlerts {
    do {
      if Files.exists(file) { return try SavedAlerts(Files.read(file)) }
    } catch {
      logger.warn(
        "failed to read the saved alert state; alert notifications may be sent again",
        ["file": file, "reason": "\(error)"])
    }
    return SavedAlerts()
  }

  /// An optional collection counts as empty if it is missing or forbidden from the start.
  private func watchCollection(
    _ path: String, isOptional: Bool = false,
    as event: @escaping @Sendable ([JSONValue]) -> Ruler.Event
  ) {
    let (host, owner) = (LoopBound(host, on: loop), LoopBound(self, on: loop))
    let markListed: @Sendable () -> Void = { owner.value.unlistedPaths.remove(path) }
    unlistedPaths.insert(path)
    let watch = Task(executorPreference: loop) { [client, loop, logger] in
      var (copy, isInterrupted, hasListed) = (CollectionCache(), false, false)
      for await change in client.watchCollection(path) {
        if case .interrupted(let failure) = change {
          if isOptional, !hasListed, [403, 404].contains(failure.status) {
            ProcessProblemsFile.set([], of: path)
            loop.submit { host.value.enqueue(event([])) }
            loop.submit(markListed)
            continue
          }
          // Without the add-on, the cluster may not have this kind at all.
          if failure.status == 404 { loop.submit(markListed) }
          if !isInterrupted {
            logger.warn(
              "failed to watch the API server for alerting configuration; retrying",
              ["path": path, "reason": failure])
          }
          isInterrupted = true
          let problem = OperationalProblem(
            .other, "no alerts are sent, because their configuration cannot be read: \(failure)",
            fix: "check the API server, or run 'keelson addon enable monitoring' again")
          ProcessProblemsFile.set(hasListed ? [] : [problem], of: path)
        } else {
          (isInterrupted, hasListed) = (false, true)
          ProcessProblemsFile.set([], of: path)
          copy.apply(change)
          loop.submit { [objects = copy.objects] in host.value.enqueue(event(objects)) }
          loop.submit(markListed)
        }
      }
    }
    watches.append(watch)
  }

  private func perform(_ effect: Ruler.Effect) {
    switch effect {
    case .wake(let instant):
      host.scheduleTick(at: instant)
      ProcessProblemsFile.set(host.core.problems, of: "notifications")
    case .save(let alerts): save(alerts)
    case .warn(let warning): report(warning)
    case .evaluate(let evaluation):
      let snapshot = storage.snapshot()
      loop.runInBackground(to: evaluators) {
        evaluation.run(over: snapshot)
      } completion: { [host] in
        host.enqueue(.evaluated($0))
      }
    case .append(let samples):
      for (labels, sample) in samples {
        var series = SeriesHandle(labels)
        _ = storage.withWriter { $0.append(sample, to: &series) }
      }
    case .post(let body, let webhook):
      unfinishedCount += 1
      sender.post(body, to: webhook) { [self] result in
        unfinishedCount -= 1
        host.enqueue(.posted(to: webhook, result))
      }
    }
  }

  private func save(_ alerts: SavedAlerts) {
    unfinishedCount += 1
    loop.runInBackground(to: writer) { [file, logger] in
      do {
        try Files.replace(file, with: alerts.bytes)
      } catch {
        logger.warn("failed to save the alert state", ["file": file, "reason": "\(error)"])
      }
    } completion: { [self] in
      unfinishedCount -= 1
      host.enqueue(.saved)
    }
  }

  private func deleteObsoleteSilences() {
    let paths = host.core.obsoleteSilencePaths(now: Machine.wallTime().milliseconds)
    guard !paths.isEmpty else { return }
    // The task is never cancelled, because it exits at its first failure or timeout.
    Task(executorPreference: loop) { [client, logger] in
      do {
        for path in paths { try await client.delete(path) }
      } catch {
        logger.warn("failed to delete an expired silence", ["reason": "\(error)"])
      }
    }
  }

  private func report(_ warning: AlertingWarning) {
    logger.warn(warning.message, ["object": warning.origin.description])
    let path = "/api/v1/namespaces/\(warning.origin.namespace)/events"
    // The task is never cancelled, because the request's timeout limits its duration.
    Task(executorPreference: loop) { [client, logger] in
      do {
        try await client.create(warning.kubernetesEvent(at: Machine.wallTime()), in: path)
      } catch {
        logger.warn(
          "failed to create an Event that reports a rule or notification problem",
          ["reason": "\(error)"])
      }
    }
  }
}
