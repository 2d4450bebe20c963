import APIServerCore
import Base
import ClusterHistory
import EtcdAPI
import EventLoop
import HTTP
import Linux
import StoreClient
import Transport

/// Records the cluster history for an API server. It collects events on the event loop, and passes
/// them to a `HistoryWorker` on another thread. Call all methods on the loop's thread.
final class HistoryService {
  /// Changes are collected for this long, because each `HistoryWorker.step` syncs files.
  private static let batchDelay = Duration.milliseconds(500)
  private static let batchBytes = 2 << 20
  private static let pendingBytesMax = 64 << 20
  private static let requestsMax = 64
  /// How long recording may fail before it is reported as failing. Shorter failures are normal
  /// during an API server replacement or an upgrade, and lose no data.
  private static let toleratedFailure = Duration.seconds(20)

  private let configuration: HistoryConfiguration
  private let store: StoreEffectExecutor
  private let dispatcher: RequestDispatcher
  private let loop: EventLoop
  private let logger: Logger
  private let thread: WorkerPool
  private let peers: HTTPClient?
  private let (failing, size): (Gauge, Gauge)
  private var worker: HistoryWorker?
  private var openFailure: String?
  private var failingSince: Instant?
  private var pending: [HistoryRecorder.Event] = []
  private var pendingBytes = 0
  /// The watch of `/registry/`, and whether its events are being dropped.
  private var watch: (id: StoreWatchID, isDropped: Bool)?
  /// The requests that have no response yet. The value is whether the client is still waiting.
  private var requests: [RequestID: Bool] = [:]
  private var due: Instant?
  private var isStepping = false
  private var isClosed = false

  init(
    _ configuration: HistoryConfiguration, store: StoreEffectExecutor,
    dispatcher: RequestDispatcher, metrics: MetricsRegistry, loop: EventLoop, logger: Logger
  ) throws(Errno) {
    (self.configuration, self.store, self.dispatcher) = (configuration, store, dispatcher)
    (self.loop, self.logger) = (loop, logger)
    thread = try WorkerPool(threads: 1)
    peers = configuration.peers.map {
      HTTPClient(loop: loop, settings: $0.settings, bodyBytesMax: 1 << 30)
    }
    failing = metrics.gauge(
      "keelson_history_failing", help: "1 if the cluster history cannot be recorded, otherwise 0.")
    size = metrics.gauge("keelson_history_bytes", help: "Size of the cluster history on disk.")
    scheduleWorkerStep(after: .zero)
  }

  /// Whether everything that was received has been written.
  var isIdle: Bool { worker == nil || !isStepping && pending.isEmpty }

  /// Returns false if the event belongs to the API server rather than to the history.
  func tryHandle(_ event: StoreEvent) -> Bool {
    switch event {
    case .delivered(let id, .events(_, let changes)) where id == watch?.id:
      guard watch?.isDropped == false else { return true }
      let isFull = pendingBytes > Self.pendingBytesMax
      watch?.isDropped = isFull
      pendingBytes += changes.reduce(0) { $0 + ($1.kv?.value.count ?? 0) + 256 }
      let isUrgent = !requests.isEmpty || pendingBytes > Self.batchBytes
      enqueueEvent(isFull ? .overflowed : .store(event), after: isUrgent ? .zero : Self.batchDelay)
    case .delivered(let id, _):
      guard id.number >= HistoryRecorder.firstNumber else { return false }
      enqueueEvent(.store(event))
    case .completed(let id, _):
      guard id.number >= HistoryRecorder.firstNumber else { return false }
      enqueueEvent(.store(event))
    }
    return true
  }

  func serveRequest(_ id: RequestID, _ request: HistoryRequest) {
    if let openFailure {
      return dispatcher.respond(id, HistoryRequest.unavailable(openFailure).response)
    }
    guard requests.count < Self.requestsMax else {
      let status = APIStatus(429, "TooManyRequests", "too many history requests; try again later")
      return dispatcher.respond(id, status.response)
    }
    requests[id] = true
    enqueueEvent(.request(id, request))
  }

  func clientDisconnected(_ id: RequestID) {
    if requests[id] != nil { requests[id] = false }
  }

  /// Requests the store's revision, so that the next process resumes from a recent one.
  func prepareToStop() {
    if let watch { store.perform(.requestProgress(watch.id)) }
  }

  /// Writes the pending events, and ignores any further effects of the `HistoryRecorder`.
  func close() {
    isClosed = true
    peers?.close()
    scheduleWorkerStep(after: .zero)
  }

  // MARK: - Steps

  private func enqueueEvent(_ event: HistoryRecorder.Event, after delay: Duration = .zero) {
    pending.append(event)
    scheduleWorkerStep(after: delay)
  }

  private func scheduleWorkerStep(after delay: Duration) {
    let time = Machine.now() + delay
    if let due, due <= time { return }
    due = time
    loop.schedule(after: delay) { [weak self] in if self?.due == time { self?.sendEventsToWorker() }
    }
  }

  private func sendEventsToWorker() {
    guard !isStepping else { return }
    due = nil
    guard let worker = worker ?? openWorker() else {
      return scheduleWorkerStep(after: .milliseconds(200))
    }
    let events = exchange(&pending, with: [])
    (isStepping, pendingBytes) = (true, 0)
    loop.runInBackground(to: thread) {
      worker.step(events)
    } completion: { [self] outcome in
      isStepping = false
      updateFailureState(isFailing: outcome.failure != nil)
      size.set(outcome.bytesUsed)
      if !isClosed { outcome.effects.forEach(perform) }
      // A timer may have fired while the worker was running.
      let delay = due.take().map { max(.zero, $0 - Machine.now()) }
      scheduleWorkerStep(after: min(delay ?? outcome.interval, outcome.interval))
    }
  }

  private func openWorker() -> HistoryWorker? {
    var reason: String?
    do { worker = try HistoryWorker.open(configuration, loop: loop) } catch { reason = "\(error)" }
    if updateFailureState(isFailing: worker == nil) {
      reason = reason ?? "another process has locked it"
    }
    reason = reason.map { "\(configuration.directory): \($0)" }
    if let reason, openFailure == nil {
      logger.warn("cannot record the history; retrying", ["reason": reason])
    }
    openFailure = reason
    return worker
  }

  /// Updates the failure metric, and returns whether recording has failed for too long.
  @discardableResult private func updateFailureState(isFailing: Bool) -> Bool {
    failingSince = isFailing ? failingSince ?? Machine.now() : nil
    let isPersistent = failingSince.map { Machine.now() - $0 > Self.toleratedFailure } ?? false
    failing.set(isPersistent ? 1 : 0)
    return isPersistent
  }

  private func perform(_ effect: HistoryRecorder.Effect) {
    switch effect {
    case .store(let effect):
      if case .watch(let id, let request) = effect, request.withOrigin { watch = (id, false) }
      store.perform(effect)
    case .respond(let id, let response):
      if requests.removeValue(forKey: id) == true { dispatcher.respond(id, response) }
    case .log(let note): logger.log(note.isWarning ? .warn : .info, note.text, pairs: note.fields)
    case .fetch(let peer, let target):
      guard let endpoint = configuration.peers?.endpoints[peer] else { return }
      peers?.send(HTTPClient.Request("GET", target), to: .init(endpoint), timeout: .seconds(30)) {
        [weak self] outcome in
        self?.enqueueEvent(
          .fetched((try? outcome.get()).flatMap { $0.status == .ok ? $0.body : nil }))
      }
    }
  }
}
