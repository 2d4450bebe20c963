import Base
import JSON
import NodeAgentCore
import Objects

/// Simulates the pod of a `PodScript` from creation to deletion, with at most one crash.
struct PodLifecycleRun {
  /// A crash to inject. The payload is the number of the effect after which it occurs.
  enum Crash: Equatable {
    case agent(Int)
    /// A power loss after the agent's effect with this number.
    case power(Int)
    case supervisor(Int)
  }

  private let script: PodScript
  private let crash: Crash?
  private let disruption: NodeDisruption?
  /// Whether the control plane confirms that the pod was removed from its Services. If false, it
  /// never responds.
  private let confirmsDrain: Bool
  private var isDisrupted = false
  private let downtime: Duration
  private let keys = NodeStoreKeys(node: "n1")
  private var checker: PodLifecycleChecker
  private var node: HollowNode
  private var store = NodeModelStore()
  private var editCounts = PodScript.EditCounts()
  private var now = Instant.start
  private var tickAt: Instant?
  private var startAt: Instant? = Instant.start
  private var violation: String?

  /// The time limit for each wait. It is longer than any backoff that a script can cause.
  private static let timeout = Duration.seconds(3_600)

  var agentEffects: Int { node.effectCount }
  var supervisorEffects: Int { node.runtime.effectCount }

  init(seed: UInt64, crash: Crash?) {
    var random = PRNG(seed: seed ^ 0x90D_11FE)
    self.crash = crash
    script = PodScript(random: &random)
    downtime = .milliseconds(1 + random.randomBelow(random.pick([10, 3_000])))
    var configuration = HollowNode.Configuration(node: keys.node, seed: random.next())
    configuration.agent.isHollow = false
    configuration.host.delayMillisecondsMax = random.pick([0, 30, 30])
    configuration.host.failures = random.oneIn(3) ? Probability(1, in: 6) : .never
    configuration.runtime.unobservedExits = random.oneIn(3) ? .always : .never
    let hasExits = script.restartPolicy != "Always" && random.oneIn(2)
    configuration.runtime.exits = hasExits ? Probability(1, in: 2) : .never
    configuration.runtime.runMillisecondsMax = 500
    configuration.agent.eviction = NodeDisruption.settings
    disruption = random.oneIn(2) ? random.pick(NodeDisruption.allCases) : nil
    confirmsDrain = random.oneIn(2)
    checker = PodLifecycleChecker(script: script, mayLoseContainers: hasExits)
    var fatalEffect: Int?
    switch crash {
    case .agent(let effect): fatalEffect = effect
    case .power(let effect): (fatalEffect, checker.mayLoseContainers) = (effect, true)
    case .supervisor(let effect):
      (configuration.runtime.crashAfterEffect, checker.mayLoseExits) = (effect, true)
    case nil: break
    }
    node = HollowNode(configuration)
    node.crashAfterEffect = fatalEffect
  }

  /// Runs the script and returns the first violation, or nil.
  mutating func run() -> String? {
    let desired = keys.desiredPodKey(PodScript.uid)
    store[desired] = script.desiredPodJSON(editCounts)
    for (pause, edit) in script.edits {
      advanceTime(pause)
      editCounts[edit, default: 0] += 1
      if edit == .writeConfigMap {
        store[PodScript.configMap] = Bytes(
          #"{"data":{"a":"\#(PodScript.configMapText(editCounts))"}}"#)
      } else {
        store[desired] = script.desiredPodJSON(editCounts)
      }
    }
    if let lifetime = script.lifetime {
      advanceTime(lifetime)
    } else {
      advanceUntilNoViolation {
        $0.checker.convergenceViolation($0.node, status: $0.status, from: $0.editCounts)
      }
    }
    if let disruption { disrupt(disruption) }
    if !script.isDeletedByForce {
      store[desired] = script.desiredPodJSON(editCounts, isDeleted: true)
      advanceUntilNoViolation { $0.checker.checkTerminated($0.node, status: $0.status) }
    }
    store[desired] = nil
    advanceUntilNoViolation {
      $0.checker.checkCleanedUp($0.node, status: $0.status, watches: $0.store.watchCount)
    }
    return violation
  }

  private mutating func disrupt(_ disruption: NodeDisruption) {
    isDisrupted = true
    if confirmsDrain {
      advanceUntilNoViolation { $0.checker.checkDisruptionAnnounced(status: $0.status) }
      store[keys.desiredPodKey(PodScript.uid)] = script.desiredPodJSON(editCounts, isDrained: true)
    }
    advanceUntilNoViolation {
      $0.checker.checkDisruptionReason($0.node, status: $0.status, after: disruption)
    }
    isDisrupted = false
  }

  private var status: CoreV1.PodStatus? {
    guard let report = store[keys.actualPodKey(PodScript.uid)] else { return nil }
    do throws(JSONError) {
      return try JSONValue(parsing: report)["status"].map(CoreV1.PodStatus.init(value:))
    } catch {
      preconditionFailure("an agent reports in JSON: \(error)")
    }
  }

  /// Advances time until the check returns nil.
  private mutating func advanceUntilNoViolation(_ validate: (Self) -> String?) {
    var pause = Duration.milliseconds(100)
    while violation == nil {
      if isDisrupted, let disruption { deliver(disruption.event) }
      advanceTime(pause)
      guard let problem = validate(self) else { return }
      if pause > Self.timeout { violation = violation ?? "for ever: \(problem)" }
      pause *= 2
    }
  }

  private mutating func advanceTime(_ duration: Duration) {
    let end = now + duration
    while violation == nil {
      if !store.pendingEvents.isEmpty {
        deliver(.store(store.pendingEvents.removeFirst()))
        continue
      }
      guard let due = [tickAt, startAt].compactMap({ $0 }).min(), due <= end else { break }
      now = max(now, due)
      let isStart = due == startAt
      if isStart { startAt = nil } else { tickAt = nil }
      deliver(isStart ? .start : .tick)
    }
    now = end
  }

  private mutating func deliver(_ event: HollowNode.Event) {
    var effects: [HollowNode.Effect] = []
    node.step([event], at: ClockReading(instant: now, wall: now.wall), into: &effects)
    for effect in effects {
      switch effect {
      case .store(let effect): store.perform(effect)
      case .wake(let due): tickAt = min(tickAt ?? due, due)
      case .log, .recordEvent, .stopped: break
      }
    }
    let orderViolation =
      isDisrupted ? checker.checkDisruptionOrder(node, status: status, editCounts: editCounts) : nil
    violation = (orderViolation ?? checker.findViolation(node, editCounts: editCounts)).map {
      "at \(now.milliseconds) ms: \($0)"
    }
    guard !node.isAgentRunning, startAt == nil else { return }
    if case .power? = crash { node.reboot() }
    store.disconnect()
    startAt = now + downtime
  }
}
