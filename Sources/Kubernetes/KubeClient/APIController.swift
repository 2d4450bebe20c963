import Base
public import EventLoop
public import JSON
public import KubeClientCore
import Linux

/// The shell around a `Controller`: it follows its collections and carries out its steps.
///
/// It lives on the loop's thread, for as long as the process does.
public final class APIController<Decisions: Controller & SendableMetatype> {
  /// A caller that changes this calls `wake` afterwards.
  public var decisions: Decisions
  public private(set) var cache = ObjectCache()
  /// This runs after each decision, for effects that are no calls of the API.
  public var afterDecision: () -> Void = {}
  private let client: APIClient
  private let logger: Logger
  private var schedule = PlanSchedule(seed: Machine.randomWord())
  private var openQuestions: Set<APIQuery> = []
  private var next: (timer: LoopTimer, time: Instant)?
  /// Decisions leave as much time between them as they take, however fast the objects change.
  private var restsUntil = Machine.now()

  public init(_ decisions: Decisions, client: APIClient, logger: Logger) {
    self.decisions = decisions
    self.client = client
    self.logger = logger
  }

  /// The cache is whole once all collections have been listed.
  public var hasListed: Bool { decisions.collections.allSatisfy(cache.hasListed) }

  public func start() {
    for collection in decisions.collections {
      spawn { client, shell in
        for await change in client.follow(collection.path) {
          shell.value.take(change, of: collection)
        }
      }
    }
  }

  /// Has the controller decide after this time at the latest.
  public func wake(after delay: Duration = .zero) {
    let now = Machine.now()
    let time = max(now + max(delay, .zero), restsUntil)
    if let next {
      guard time < next.time else { return }
      client.loop.cancel(next.timer)
    }
    next = (client.loop.schedule(after: time - now, decide), time)
  }

  /// Takes the answer to a write into the cache, so that the next decision sees it.
  public func take(written object: JSONValue) { cache.take(written: object) }

  private func take(_ change: CollectionChange, of collection: FollowedCollection) {
    if case .interrupted(let failure) = change {
      if collection.isOptional, failure.status == 404 {
        if !cache.hasListed(collection) { take(.listed([]), of: collection) }
        return
      }
      return logger.warn("watch failed", ["path": collection.path, "error": failure])
    }
    cache.apply(change, to: collection)
    wake()
  }

  private func decide() {
    next = nil
    guard hasListed else { return }
    let (began, wallTime) = (Machine.now(), Machine.wallTime())
    let step = decisions.decide(cache, now: wallTime)
    let now = Machine.now()
    restsUntil = now + (now - began)
    let plans = step.plans.filter { !$0.value.isEmpty }
    for subject in schedule.start(Set(plans.keys), now: now) {
      carryOut(plans[subject, default: []], for: subject)
    }
    for question in step.questions where openQuestions.insert(question).inserted { ask(question) }
    if let pause = schedule.nextRetry(after: now) { wake(after: pause) }
    if let time = step.wakeTime {
      // The wall clock may be set meanwhile, so it is read again within a minute.
      wake(after: .milliseconds(min(max(time.milliseconds - wallTime.milliseconds, 1), 60_000)))
    }
    afterDecision()
  }

  private func carryOut(_ writes: [APIWrite], for subject: String) {
    spawn { client, shell in
      do throws(APIFailure) {
        for write in writes {
          if let object = try await client.perform(write) { shell.value.take(written: object) }
        }
        shell.value.end(subject, failure: nil)
      } catch {
        shell.value.end(subject, failure: error)
      }
    }
  }

  private func end(_ subject: String, failure: APIFailure?) {
    if let failure {
      // A conflict only says that the cache was behind.
      let level: LogLevel = failure.status == 409 ? .debug : .warn
      logger.log(
        level, "write request to the API server failed", ["subject": subject, "error": failure])
    }
    decisions.planEnded(for: subject, failure: failure)
    if schedule.end(subject, hasFailed: failure != nil, now: Machine.now()) { wake() }
  }

  private func ask(_ question: APIQuery) {
    spawn { client, shell in
      let answer = await client.answer(question)
      shell.value.openQuestions.remove(question)
      shell.value.decisions.take(answer, to: question, now: Machine.wallTime())
      shell.value.wake()
    }
  }

  private func spawn(
    _ work: @escaping @Sendable (APIClient, LoopBound<APIController>) async -> Void
  ) {
    let shell = LoopBound(self, on: client.loop)
    Task(executorPreference: client.loop) { [client] in await work(client, shell) }
  }
}
