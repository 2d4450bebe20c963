import Base
import JSON
import NodeAgentCore

/// One life of a script's pod on a hollow node, with at most one blow.
struct PodLifeRun {
  /// Each strikes right behind the effect of this number.
  enum Blow: Equatable {
    case agent(Int)
    /// Counted by the agent's effects.
    case power(Int)
    case supervisor(Int)
  }

  private let script: PodScript
  private let blow: Blow?
  private let trouble: NodeTrouble?
  /// The control plane confirms that the pod has left its Services; otherwise it is silent.
  private let confirmsDrain: Bool
  private var isTroubled = false
  private let downtime: Duration
  private let keys = NodeKeys(node: "n1")
  private var checker: PodLifeChecker
  private var node: HollowNode
  private var store = NodeStore()
  private var edited = PodScript.Edited()
  private var now = Instant(nanoseconds: 0)
  private var tickAt: Instant?
  private var startAt: Instant? = Instant(nanoseconds: 0)
  private var violation: String?

  /// Longer than any back-off that a script can come to.
  private static let patience = Duration.seconds(3_600)

  var agentEffects: Int { node.effectCount }
  var supervisorEffects: Int { node.runtime.effectCount }

  init(seed: UInt64, blow: Blow?) {
    var random = PRNG(seed: seed ^ 0x90D_11FE)
    self.blow = blow
    script = PodScript(random: &random)
    downtime = .milliseconds(1 + random.below([10, 3_000][random.below(2)]))
    var configuration = HollowNode.Configuration(node: keys.node, seed: random.next())
    configuration.agent.isHollow = false
    configuration.host.delayMillisecondsMax = [0, 30, 30][random.below(3)]
    configuration.host.failures = random.chance(Ratio(1, in: 3)) ? Ratio(1, in: 6) : .never
    configuration.runtime.unseenExits = random.chance(Ratio(1, in: 3)) ? .always : .never
    let hasExits = script.policy != "Always" && random.chance(Ratio(1, in: 2))
    configuration.runtime.exits = hasExits ? Ratio(1, in: 2) : .never
    configuration.runtime.runMillisecondsMax = 500
    configuration.agent.eviction = NodeTrouble.settings
    let troubles = NodeTrouble.allCases
    trouble = random.chance(Ratio(1, in: 2)) ? troubles[random.below(troubles.count)] : nil
    confirmsDrain = random.chance(Ratio(1, in: 2))
    checker = PodLifeChecker(script: script, mayLoseContainers: hasExits)
    var fatalEffect: Int?
    switch blow {
    case .agent(let effect): fatalEffect = effect
    case .power(let effect): (fatalEffect, checker.mayLoseContainers) = (effect, true)
    case .supervisor(let effect):
      (configuration.runtime.fatalEffect, checker.mayLoseExits) = (effect, true)
    case nil: break
    }
    node = HollowNode(configuration)
    node.fatalEffect = fatalEffect
  }

  /// Answers the first promise that was broken; nil where all were kept.
  mutating func live() -> String? {
    let desired = keys.desiredPod(PodScript.uid)
    store[desired] = script.desired(edited)
    for (pause, edit) in script.edits {
      pass(pause)
      edited[edit, default: 0] += 1
      if edit == .writeConfigMap {
        store[PodScript.configMap] = Bytes(#"{"data":{"a":"\#(PodScript.text(edited))"}}"#)
      } else {
        store[desired] = script.desired(edited)
      }
    }
    if let lifetime = script.lifetime {
      pass(lifetime)
    } else {
      awaitNo { $0.checker.difference($0.node, status: $0.status, from: $0.edited) }
    }
    if let trouble { suffer(trouble) }
    if !script.isDeletedByForce {
      store[desired] = script.desired(edited, isDeleted: true)
      awaitNo { $0.checker.unfinished($0.node, status: $0.status) }
    }
    store[desired] = nil
    awaitNo { $0.checker.remains($0.node, status: $0.status, watches: $0.store.watchCount) }
    return violation
  }

  private mutating func suffer(_ trouble: NodeTrouble) {
    isTroubled = true
    if confirmsDrain {
      awaitNo { $0.checker.unwarned(status: $0.status) }
      store[keys.desiredPod(PodScript.uid)] = script.desired(edited, isDrained: true)
    }
    awaitNo { $0.checker.unexplained($0.node, status: $0.status, after: trouble) }
    isTroubled = false
  }

  private var status: JSONValue? {
    guard let report = store[keys.actualPod(PodScript.uid)] else { return nil }
    do throws(JSONError) {
      return try JSONValue(parsing: report)["status"]
    } catch {
      preconditionFailure("an agent reports in JSON: \(error)")
    }
  }

  /// Lets time pass until nothing is amiss any more.
  private mutating func awaitNo(_ amiss: (Self) -> String?) {
    var pause = Duration.milliseconds(100)
    while violation == nil {
      if isTroubled, let trouble { give(trouble.event) }
      pass(pause)
      guard let problem = amiss(self) else { return }
      if pause > Self.patience { violation = violation ?? "for ever: \(problem)" }
      pause *= 2
    }
  }

  private mutating func pass(_ duration: Duration) {
    let end = now + duration
    while violation == nil {
      if !store.news.isEmpty {
        give(.store(store.news.removeFirst()))
        continue
      }
      guard let due = [tickAt, startAt].compactMap({ $0 }).min(), due <= end else { break }
      now = max(now, due)
      let isStart = due == startAt
      if isStart { startAt = nil } else { tickAt = nil }
      give(isStart ? .start : .tick)
    }
    now = end
  }

  private mutating func give(_ event: HollowNode.Event) {
    var effects: [HollowNode.Effect] = []
    let wall = WallTime(milliseconds: 1_767_225_600_000 + now.milliseconds)
    node.step([event], at: Moment(instant: now, wall: wall), into: &effects)
    for effect in effects {
      switch effect {
      case .store(let effect): store.perform(effect)
      case .wake(let due): tickAt = min(tickAt ?? due, due)
      case .note, .notice, .stopped: break
      }
    }
    let haste = isTroubled ? checker.haste(node, status: status, edited: edited) : nil
    violation = (haste ?? checker.check(node, edited: edited)).map {
      "at \(now.milliseconds) ms: \($0)"
    }
    guard !node.isAgentRunning, startAt == nil else { return }
    if case .power? = blow { node.reboot() }
    store.disconnect()
    startAt = now + downtime
  }
}
