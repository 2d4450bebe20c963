import Base
public import ControllerRuntimeCore
public import EventLoop
public import JSON
public import KubeClient
import KubeClientCore
import Linux
import ReconcilerKit

/// Runs a `Controller`: watches its collections, and sends its writes and queries.
///
/// It runs on the event loop's thread for the lifetime of the process.
public final class APIController<Decisions: Controller & SendableMetatype> {
  /// Runs after keys have been reconciled, for effects other than API requests.
  public var afterDecision: () -> Void = {}
  private var stateMachine: ControllerStateMachine<Decisions>
  private let client: APIClient
  private let logger: Logger
  private var next: (timer: LoopTimer, time: Instant)?
  /// The earliest time of the next reconciliation. After each reconciliation, the controller waits
  /// for as long as the reconciliation took, regardless of how fast objects change.
  private var pausedUntil = Machine.now()

  public init(_ decisions: Decisions, client: APIClient, logger: Logger) {
    stateMachine = ControllerStateMachine(decisions, seed: Machine.randomUInt64())
    self.client = client
    self.logger = logger
  }

  /// The controller. Call `requestFullReconcile` after modifying it.
  public var decisions: Decisions {
    get { stateMachine.decisions }
    _modify { yield &stateMachine.decisions }
  }

  public var cache: ControllerCache { stateMachine.cache }

  public var hasListed: Bool { stateMachine.hasListed }

  public func start() {
    for collection in decisions.collections {
      spawnTask { client, bound in
        for await event in client.watchCollection(collection.path) {
          bound.value.handle(event, of: collection)
        }
      }
    }
  }

  /// Requests a reconciliation by adding the work key `.everything` to the queue.
  public func requestFullReconcile() {
    stateMachine.enqueue(.everything)
    scheduleReconcile()
  }

  /// Stores the response to a write in the cache, so that the next reconciliation sees it.
  public func recordWrite(result object: JSONValue) { stateMachine.recordWrite(result: object) }

  private func handle(_ event: CollectionChange, of collection: WatchedCollection) {
    if case .interrupted(let failure) = event {
      if collection.isOptional, failure.status == 404 || failure.status == 403 {
        if !cache.hasListed(collection) { handle(.listed([]), of: collection) }
        if failure.status == 404 { return }
      }
      return logger.warn("watch failed", ["path": collection.path, "error": failure])
    }
    stateMachine.handle(event, of: collection)
    scheduleReconcile()
  }

  private func scheduleReconcile() {
    let now = Machine.now()
    guard let due = stateMachine.nextReconcileTime(now: now) else { return }
    let time = max(due, now, pausedUntil)
    if let next {
      guard time < next.time else { return }
      client.loop.cancel(next.timer)
    }
    next = (client.loop.schedule(after: time - now, reconcile), time)
  }

  private func reconcile() {
    next = nil
    let startTime = Machine.now()
    let effects = stateMachine.reconcile(
      at: ClockReading(instant: startTime, wall: Machine.wallTime()))
    let now = Machine.now()
    pausedUntil = now + (now - startTime)
    for effect in effects {
      switch effect {
      case .write(let writes, let subject, let key): send(writes, for: subject, of: key)
      case .query(let query, let key): send(query, of: key)
      }
    }
    scheduleReconcile()
    afterDecision()
  }

  private func send(_ writes: [APIWrite], for subject: String, of key: WorkKey) {
    spawnTask { client, bound in
      do throws(APIFailure) {
        for write in writes {
          if let object = try await client.perform(write) {
            bound.value.recordWrite(result: object)
          }
        }
        bound.value.handleWritesFinished(subject, of: key, failure: nil)
      } catch {
        bound.value.handleWritesFinished(subject, of: key, failure: error)
      }
    }
  }

  private func handleWritesFinished(_ subject: String, of key: WorkKey, failure: APIFailure?) {
    if let failure {
      // A conflict only means that the cache was stale.
      let level: LogLevel = failure.status == 409 ? .debug : .warn
      logger.log(
        level, "write request to the API server failed", ["subject": subject, "error": failure])
    }
    stateMachine.writesFinished(for: subject, of: key, failure: failure, now: Machine.now())
    scheduleReconcile()
  }

  private func send(_ query: APIQuery, of key: WorkKey) {
    spawnTask { client, bound in
      let response = await client.fetch(query)
      bound.value.stateMachine.handle(response, to: query, of: key)
      bound.value.scheduleReconcile()
    }
  }

  private func spawnTask(
    _ work: @escaping @Sendable (APIClient, LoopBound<APIController>) async -> Void
  ) {
    let bound = LoopBound(self, on: client.loop)
    Task(executorPreference: client.loop) { [client] in await work(client, bound) }
  }
}
