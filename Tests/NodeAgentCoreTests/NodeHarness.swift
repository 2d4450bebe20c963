import Base
import EtcdAPI
import JSON

@testable import NodeAgentCore

/// Runs a hollow node against a model store, event by event, in simulated time.
struct NodeHarness {
  var store = ModelStore()
  var node: HollowNode
  private(set) var now = Instant(nanoseconds: 1_000_000_000)
  private(set) var logMessages: [String] = []
  private(set) var podEvents: [PodEventRecord] = []
  private var wake: Instant?
  /// Calls get no response while the store is unreachable.
  var isPartitioned = false
  /// The responses in transit.
  private var inbox: [StoreEvent] = []
  private var pendingCalls: [StoreCallID] = []
  /// The calls that were in transit during the partition, and may still arrive.
  private var delayedCalls: [StoreCall] = []

  init(seed: UInt64 = 1, _ adjust: (inout HollowNode.Configuration) -> Void = { _ in }) {
    var configuration = HollowNode.Configuration(node: "n1", seed: seed)
    configuration.agent.runtime = .process
    adjust(&configuration)
    node = HollowNode(configuration)
  }

  var moment: ClockReading {
    ClockReading(instant: now, wall: WallTime(milliseconds: now.nanoseconds / 1_000_000))
  }

  mutating func start() { send(.start) }

  mutating func send(_ event: HollowNode.Event) {
    perform { node, moment, effects in node.step([event], at: moment, into: &effects) }
    runUntilIdle()
  }

  mutating func stop() {
    perform { node, moment, effects in node.step([.stop], at: moment, into: &effects) }
  }

  /// Kills the agent. Calls in progress never get a response.
  mutating func killAgent() {
    node.killAgent()
    dropConnections()
  }

  mutating func reboot() {
    node.reboot()
    dropConnections()
  }

  mutating func killSupervisor(of uid: String) {
    perform { node, moment, effects in
      node.killSupervisor(of: uid, at: moment, into: &effects)
    }
  }

  private mutating func dropConnections() {
    inbox = []
    store.dropWatches()
    pendingCalls = []
  }

  /// Delivers the store's events until none are left.
  mutating func runUntilIdle() {
    while true {
      let events = inbox + (isPartitioned ? [] : store.deliveries())
      if events.isEmpty { return }
      inbox = []
      for event in events { deliver(event) }
    }
  }

  /// Advances time, and runs everything that becomes due.
  mutating func advance(_ duration: Duration) {
    let end = now + duration
    while let due = wake, due <= end {
      now = max(now, due)
      wake = nil
      perform { node, moment, effects in node.step([.tick], at: moment, into: &effects) }
      runUntilIdle()
    }
    now = end
    runUntilIdle()
  }

  /// Completes the calls that got no response with an unknown outcome.
  mutating func failPendingCalls() {
    let lost = pendingCalls
    pendingCalls = []
    inbox += lost.map { .completed($0, .unknown) }
    runUntilIdle()
  }

  /// Delivers the calls that were sent during the partition to the store, and drops the responses.
  mutating func deliverDelayedCalls() {
    for call in delayedCalls { _ = store.handle(call) }
    delayedCalls = []
    runUntilIdle()
  }

  private mutating func deliver(_ event: StoreEvent) {
    perform { node, moment, effects in node.step([.store(event)], at: moment, into: &effects) }
  }

  private mutating func perform(
    _ body: (inout HollowNode, ClockReading, inout [HollowNode.Effect]) -> Void
  ) {
    var effects: [HollowNode.Effect] = []
    body(&node, moment, &effects)
    for effect in effects {
      switch effect {
      case .store(let effect): execute(effect)
      case .wake(let due): wake = min(wake ?? due, due)
      case .log(let note): logMessages.append(note.text)
      case .recordEvent(let notice): podEvents.append(notice)
      case .stopped: store.dropWatches()
      }
    }
  }

  private mutating func execute(_ effect: StoreEffect) {
    switch effect {
    case .call(let id, let call):
      if isPartitioned {
        pendingCalls.append(id)
        delayedCalls.append(call)
      } else {
        inbox.append(.completed(id, store.handle(call)))
      }
    case .watch(let id, let request): store.watch(id, request)
    case .cancelWatch(let id): store.cancel(id)
    case .requestProgress(let id):
      guard !isPartitioned else { break }
      inbox += store.deliveries() + [.delivered(id, .events(revision: store.revision, []))]
    }
  }

  // MARK: - Pods

  /// Writes a desired pod with one container, as the dispatcher does.
  mutating func putPod(
    _ uid: String, policy: String = "Always", grace: Int64 = 30,
    metadata: [(String, JSONValue)] = [], drain: Int64 = 0, isDrained: Bool = false,
    priority: Int64 = 0
  ) {
    var object = JSONObject()
    object["name"] = .string(uid)
    object["namespace"] = "default"
    object["uid"] = .string(uid)
    for (name, value) in metadata { object[name] = value }
    let pod: JSONValue = [
      "metadata": .object(object), "drainSeconds": .number(JSONNumber(drain)),
      "drained": .bool(isDrained),
      "spec": [
        "priority": .number(JSONNumber(priority)),
        "restartPolicy": .string(policy),
        "terminationGracePeriodSeconds": .number(JSONNumber(grace)),
        "containers": [["name": "main", "command": ["serve"]]],
      ],
    ]
    store.put(Bytes("/nodes/n1/desired/pods/\(uid)"), Bytes(pod.text()))
    runUntilIdle()
  }

  mutating func deletePod(_ uid: String) {
    store.delete(Bytes("/nodes/n1/desired/pods/\(uid)"))
    runUntilIdle()
  }

  func report(_ uid: String) throws -> JSONValue? {
    guard let entry = store.keys[Bytes("/nodes/n1/actual/pods/\(uid)")] else { return nil }
    return try JSONValue(parsing: entry.value)
  }

  func phase(_ uid: String) throws -> String? { try report(uid)?["status"]?["phase"]?.string }

  /// Returns a condition of `node`, or of a pod such as `pods/u1`, as it is reported.
  func condition(_ type: JSONValue, of keySuffix: String) throws -> JSONValue? {
    guard let entry = store.keys[Bytes("/nodes/n1/actual/\(keySuffix)")] else { return nil }
    let conditions = try JSONValue(parsing: entry.value)["status"]?["conditions"]
    return conditions?.array?.first { $0["type"] == type }
  }

  /// Returns the grace period of the pod's container in milliseconds, or nil if no stop was
  /// requested.
  func stopGraceMilliseconds(_ uid: String) -> Int64? {
    node.desiredState(uid)?["main"]?.stop?.graceMilliseconds
  }

  /// Returns how often the pod's status was written.
  func reportCount(_ uid: String) -> Int {
    store.writes[Bytes("/nodes/n1/actual/pods/\(uid)")] ?? 0
  }

  func running(_ uid: String) -> Int { node.runtime.running.count { $0.uid == uid } }
}
