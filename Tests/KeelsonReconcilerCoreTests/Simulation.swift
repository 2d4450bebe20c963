import Base
import EtcdAPI
import KeelsonReconcilerCore
import Testing

/// Runs replicas of a reconciler on a model store. The simulated program prints the desired value
/// in upper case. Every step checks the safety properties.
final class Simulation {
  final class Replica {
    var core: PrefixReconciler
    var events: [PrefixReconciler.Event] = [.tick]
    var wakeAt: Instant?
    /// The next revision of each watch.
    var watches: [StoreWatchID: (request: WatchCreateRequest, next: Int64)] = [:]
    var runs: [Bytes: (value: Bytes?, isCancelled: Bool)] = [:]
    /// A paused replica receives no events, and an isolated one receives no responses.
    var isPaused = false
    /// Whether the replica has not run a step since it was paused, and so may still have runs.
    var wasPaused = false
    var isIsolated = false
    var hasStopped = false
    var failure: PrefixReconciler.FatalFailure?

    init(_ core: PrefixReconciler) {
      self.core = core
    }
  }

  var store = ModelStore()
  var configuration: PrefixReconciler.Configuration
  var random: PRNG
  private(set) var replicas: [Replica] = []
  private(set) var now = Instant(nanoseconds: 0)
  /// The started runs, as `key=value` or `-key`.
  var log: [String] = []
  private(set) var lastRun: PrefixReconciler.Run?
  /// The delay after which each successful run asks to run again.
  var requeueAfter: Duration?
  /// The keys for which the program has created something and not yet deleted it.
  private(set) var resources: Set<String> = []
  var failingKeys: Set<String> = []
  /// The runs of these keys end only when they are cancelled.
  var hangingKeys: Set<String> = []
  var deliversWatchEvents = true
  /// The probability that a request, a watch or a run is delayed in a step.
  var delays = Probability.never
  /// The probability that a run fails, or that a request times out and may be applied later.
  var faults = Probability.never
  private var requests: [(copy: Replica, id: StoreCallID?, call: StoreCall)] = []

  static let stepDuration = Duration.milliseconds(50)

  init(seed: UInt64 = 1) throws {
    random = PRNG(seed: seed)
    configuration = PrefixReconciler.Configuration(
      keys: try ReconcilerPrefixes(desired: "/d/", actual: "/a/"), identity: "copy", entropy: seed)
    configuration.leaseSeconds = 3
  }

  var actual: [String: String] { store.values("/a/") }
  var markers: Set<String> { Set(store.values("/reconcilers/%2Fa%2F/keys/").keys) }

  func record(_ key: String) -> ReconcileRecord {
    ReconcileRecord(store.pairs[Bytes("/reconcilers/%2Fa%2F/keys/" + key)]?.value ?? Bytes())
  }

  /// The reconciler as `keelson status` sees it.
  var state: ReconcilerState? {
    ReconcilerState.list(store.pairs.values.filter { $0.key.hasPrefix("/reconcilers/") }).first
  }

  func setDesired(_ key: String, _ value: String?) { store.set(Bytes("/d/" + key), value) }

  @discardableResult
  func start() -> Replica {
    replicas.append(Replica(PrefixReconciler(configuration)))
    return replicas[replicas.count - 1]
  }

  /// Removes the replica. Its requests in flight may still be applied.
  func kill(_ replica: Replica) { replicas.removeAll { $0 === replica } }

  func run(seconds: Double = 1) {
    for _ in 0..<Int(seconds * 20) { step() }
  }

  func step() {
    now = now + Self.stepDuration
    store.expireLeases(now: now)
    serveRequests()
    for replica in replicas where !replica.isPaused && !replica.hasStopped {
      if deliversWatchEvents, !replica.isIsolated { deliverWatchEvents(to: replica) }
      finishRuns(of: replica)
      replica.wasPaused = false
      if let due = replica.wakeAt, due <= now {
        (replica.wakeAt, replica.events) = (nil, replica.events + [.tick])
      }
      guard !replica.events.isEmpty else { continue }
      var effects: [PrefixReconciler.Effect] = []
      let moment = ClockReading(
        instant: now, wall: WallTime(milliseconds: now.nanoseconds / 1_000_000))
      replica.core.step(replica.events, at: moment, into: &effects)
      replica.events = []
      for effect in effects { perform(effect, of: replica) }
    }
  }

  private func perform(_ effect: PrefixReconciler.Effect, of replica: Replica) {
    switch effect {
    case .store(.call(let id, let call)): requests.append((replica, id, call))
    case .store(.watch(let id, let request)): replica.watches[id] = (request, request.startRevision)
    case .store(.cancelWatch(let id)): replica.watches[id] = nil
    case .store(.requestProgress): Issue.record("etcd 3.4 may report progress too early")
    case .start(let run):
      let key = run.key.text
      #expect(replica.runs[run.key] == nil, "a key runs once at a time")
      #expect(replica.runs.count < configuration.concurrency)
      #expect(run.value == nil || markers.contains(key), "a run is recorded before it starts")
      #expect(
        replicas.allSatisfy { $0 === replica || $0.wasPaused || $0.runs.isEmpty },
        "one copy runs programs at a time")
      replica.runs[run.key] = (run.value, false)
      lastRun = run
      log.append(run.value.map { "\(key)=\($0.text)" } ?? "-\(key)")
      if run.value != nil { resources.insert(key) }
    case .cancel(let key): replica.runs[key]?.isCancelled = true
    case .wake(let due): replica.wakeAt = min(due, replica.wakeAt ?? due)
    case .note: break
    case .stopped(let failure): (replica.hasStopped, replica.failure) = (true, failure)
    }
  }

  private func serveRequests() {
    let pending = requests
    requests = []
    for (replica, id, call) in pending {
      // A request that has timed out stays in flight for much longer.
      if replica.isIsolated || random.randomBool(id == nil ? Probability(19, in: 20) : delays) {
        requests.append((replica, id, call))
      } else if let id, random.randomBool(faults) {
        replica.events.append(.store(.completed(id, .unknown)))
        if random.randomBool(Probability(1, in: 2)) {
          _ = apply(call)
        } else {
          requests.append((replica, nil, call))
        }
      } else {
        let result = apply(call)
        if let id { replica.events.append(.store(.completed(id, result))) }
      }
    }
  }

  /// Applies a replica's request and checks its writes to the actual prefix.
  private func apply(_ call: StoreCall) -> StoreResult {
    let (count, before) = (store.history.count, store.pairs)
    let result = store.apply(call, now: now)
    for event in store.history[count...] {
      guard let pair = event.kv, pair.key.hasPrefix("/a/"), case .txn(let request) = call else {
        continue
      }
      let key = pair.key.dropFirst(3).text
      let marker = before[Bytes("/reconcilers/%2Fa%2F/keys/" + key)]
      #expect(
        marker != nil || event.type == .delete && configuration.adoptsKeys,
        "it changes only its own keys")
      if event.type == .put, !configuration.keys.isBatch {
        let revision = record(key).revision
        let input = store.history.first { $0.kv?.modRevision == revision }?.kv
        #expect(input?.key.text == "/d/" + key && input?.value.text.uppercased() == pair.value.text)
        #expect(revision >= ReconcileRecord(marker?.value ?? Bytes()).revision, "never backwards")
      }
      #expect(before[pair.key]?.value != pair.value, "no write repeats the value")
      let leader = before.values.filter { $0.lease != 0 }.min {
        $0.createRevision < $1.createRevision
      }
      #expect(request.compare.first?.key == leader?.key, "only the leader writes")
    }
    return result
  }

  private func deliverWatchEvents(to replica: Replica) {
    for (id, watch) in replica.watches.sorted(by: { $0.key < $1.key }) {
      guard watch.next <= store.revision, !random.randomBool(delays) else { continue }
      guard watch.next > store.compacted else {
        replica.watches[id] = nil
        replica.events.append(.store(.delivered(id, .compacted(oldest: store.compacted + 1))))
        continue
      }
      let events = store.history.reversed().prefix { $0.kv?.modRevision ?? 0 >= watch.next }
        .filter { $0.kv?.key.hasPrefix(watch.request.key) == true }
      replica.watches[id]?.next = store.revision + 1
      guard let revision = events.first?.kv?.modRevision else { continue }
      replica.events.append(.store(.delivered(id, .events(revision: revision, events.reversed()))))
    }
  }

  private func finishRuns(of replica: Replica) {
    for (key, run) in replica.runs.sorted(by: { $0.key < $1.key }) {
      guard run.isCancelled || !(hangingKeys.contains(key.text) || random.randomBool(delays)) else {
        continue
      }
      replica.runs[key] = nil
      if run.isCancelled || failingKeys.contains(key.text) || random.randomBool(faults) {
        replica.events.append(.finished(key: key, .failed(reason: "exit status 1")))
        continue
      }
      if run.value == nil { resources.remove(key.text) }
      let output = Bytes(run.value?.text.uppercased() ?? "")
      replica.events.append(
        .finished(key: key, .succeeded(output: output, requeueAfter: requeueAfter)))
    }
  }

  /// Pauses a replica together with its programs, which fail when it resumes.
  func pause(_ replica: Replica) {
    (replica.isPaused, replica.wasPaused) = (true, true)
    for key in replica.runs.keys { replica.runs[key]?.isCancelled = true }
  }
}
