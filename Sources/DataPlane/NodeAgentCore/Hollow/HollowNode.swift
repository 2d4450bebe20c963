public import Base
public import EtcdAPI
import JSON

/// A node whose containers are hollow: the real `AgentCore`, and in place of files and processes a
/// disk and a runtime in memory. `keelson agent --hollow` runs many on real connections, the
/// simulator on simulated ones.
///
///     store --> AgentCore --> commands --> disk, host, runtime --> events --> AgentCore
public struct HollowNode: Core, Sendable {
  public struct Configuration: Sendable {
    public var agent: AgentCore.Configuration
    public var runtime = HollowRuntime.Settings()
    public var host = HollowHost.Settings()
    public var address = "127.0.0.1"
    /// Nil for a node that serves no usage.
    public var port: Int?
    public var processors = 8
    public var memoryKibibytes: Int64 = 32 << 20
    public var seed: UInt64

    public init(node: String, seed: UInt64) {
      agent = AgentCore.Configuration(node: node)
      agent.isHollow = true
      agent.runtime = .containers
      self.seed = seed
    }
  }

  public enum Event: CoreEvent, Sendable {
    /// First, and again after `killAgent`, `reboot` or `stop`.
    case start
    case store(StoreEvent)
    /// The host has these stocks left, and its pods, by uid, use so much of whatever is short.
    case measured([PressureSignal: AvailableResource], uses: [String: PodUse])
    /// A shutdown is announced, or with nil called off.
    case shutdown(NodeShutdown?)
    /// The host's manifests name these pods now.
    case staticPods([StaticPod])
    case tick
    /// The agent ends in order; the pods go on.
    case stop
  }

  public enum Effect: Hashable, Sendable {
    case store(StoreEffect)
    /// A `tick` is wanted, at this time at the latest.
    case wake(at: Instant)
    case note(Note)
    case notice(PodNotice)
    case stopped
  }

  private let configuration: Configuration
  private var agent: AgentCore?
  public private(set) var runtime: HollowRuntime
  public var host: HollowHost
  /// Counts the agent's effects on the store, the disk and the host, through all its lives.
  public private(set) var effectCount = 0
  /// The agent is killed right behind the effect of this number.
  public var fatalEffect: Int?
  /// What survives the agent and the node's power: as files would.
  private var disk: [String: KeptPod] = [:]
  private var lease: Int64?
  public private(set) var hasSession = false
  private var shutdown: NodeShutdown?
  /// The progress of the shutdown that stands, as the agent last told it.
  public private(set) var shutdownProgress: NodeShutdown.Progress?
  private var stocks: [PressureSignal: AvailableResource] = [:]
  private var uses: [String: PodUse] = [:]
  private var agentWake: Instant?
  private var askedFor: Instant?

  public init(_ configuration: Configuration) {
    self.configuration = configuration
    runtime = HollowRuntime(settings: configuration.runtime, seed: configuration.seed)
    host = HollowHost(settings: configuration.host, seed: ~configuration.seed)
  }

  /// Uids of the pods that the node keeps, in order.
  public var podUIDs: [String] { disk.keys.sorted() }

  /// What was last ordered for a pod; nil where nothing was.
  public func orders(_ uid: String) -> DesiredPodState? { disk[uid]?.orders }

  public var isAgentRunning: Bool { agent != nil }

  /// The desired pod as the node keeps it; nil where it keeps none.
  public func desired(_ uid: String) -> DesiredPodFile? { disk[uid]?.desired }

  public mutating func step(
    _ events: [Event], at moment: Moment, into effects: inout [Effect]
  ) {
    for event in events { take(event, moment, &effects) }
    wake(moment, into: &effects)
  }

  private mutating func take(_ event: Event, _ moment: Moment, _ effects: inout [Effect]) {
    switch event {
    case .start:
      precondition(agent == nil, "one agent per node")
      var core = configuration.agent
      core.address = configuration.address
      core.entropy = configuration.seed
      agent = AgentCore(core)
      feed([.nodeReport(report), .shutdown(shutdown), .start(inheritance())], moment, &effects)
    case .store(let event):
      feed([.store(event)], moment, &effects)
    case .measured(let stocks, let uses):
      (self.stocks, self.uses) = (stocks, uses)
      feed([.measured(stocks)], moment, &effects)
    case .shutdown(let announcement):
      if announcement != shutdown { (shutdown, shutdownProgress) = (announcement, nil) }
      feed([.shutdown(announcement)], moment, &effects)
    case .staticPods(let pods): feed([.staticPods(pods)], moment, &effects)
    case .tick:
      askedFor = nil
      var changes: [HollowRuntime.Change] = []
      runtime.advance(to: moment, into: &changes)
      feed(changes.map(event(of:)) + host.answers(by: moment.instant), moment, &effects)
      if let due = agentWake, due <= moment.instant {
        agentWake = nil
        feed([.tick], moment, &effects)
      }
    case .stop:
      feed([.stop], moment, &effects)
      killAgent()
    }
  }

  // MARK: - Misfortunes

  /// The agent is killed: what it was told and had not kept is lost; the pods go on. Answers to its
  /// calls must not be given to its successor.
  public mutating func killAgent() {
    agent = nil
    agentWake = nil
    hasSession = false
    host.dropAnswers()
  }

  /// The node loses its power: the agent and everything that ran are gone.
  public mutating func reboot() {
    killAgent()
    runtime.reboot()
    host.reboot()
    (shutdown, shutdownProgress) = (nil, nil)
  }

  /// A pod's supervisor is killed.
  public mutating func killSupervisor(
    of uid: String, at moment: Moment, into effects: inout [Effect]
  ) {
    var changes: [HollowRuntime.Change] = []
    runtime.killSupervisor(uid, into: &changes)
    feed(changes.map(event(of:)), moment, &effects)
    wake(moment, into: &effects)
  }

  // MARK: - Disk and runtime

  private func inheritance() -> AgentCore.Inheritance {
    AgentCore.Inheritance(lease: lease, pods: disk.keys.sorted().compactMap(kept))
  }

  private func kept(_ uid: String) -> KeptPod? {
    guard var pod = disk[uid] else { return nil }
    pod.record = runtime.record(of: uid)
    pod.isSupervised = runtime.isSupervised(uid)
    return pod
  }

  /// Hands events to the agent and carries out what follows, until nothing does.
  private mutating func feed(
    _ events: [AgentCore.Event], _ moment: Moment, _ effects: inout [Effect]
  ) {
    var events = events
    while !events.isEmpty {
      var following: [AgentCore.Effect] = []
      agent?.step(events, at: moment, into: &following)
      events = []
      for effect in following {
        switch effect {
        case .store(let effect): effects.append(.store(effect))
        case .runtime(let command): events += carryOut(command, moment)
        case .supply(let uid, let command):
          host.perform(command, for: uid, at: moment)
          events += host.answers(by: moment.instant)
        case .volume(let name, let order):
          host.perform(order, forVolume: name, at: moment)
          events += host.answers(by: moment.instant)
        case .notice(let notice): effects.append(.notice(notice))
        case .saveLease(let lease): self.lease = lease
        case .markSession(let hasSession): self.hasSession = hasSession
        case .markShutdown(_, let progress): shutdownProgress = progress
        case .survey(let survey):
          let asked = uses.filter { survey.pods[$0.key] != nil }
          events.append(.surveyed(survey.signal, uses: asked, stocks: stocks))
        case .wake(let due): agentWake = min(agentWake ?? due, due)
        case .note(let note): effects.append(.note(note))
        case .stopped: effects.append(.stopped)
        }
        guard effect.leavesTraces else { continue }
        effectCount += 1
        if effectCount == fatalEffect { return killAgent() }
      }
    }
  }

  private mutating func carryOut(
    _ command: PodCommand, _ moment: Moment
  ) -> [AgentCore.Event] {
    var changes: [HollowRuntime.Change] = []
    var answer: PodEvent?
    switch command {
    case .keep(let uid, let desired):
      disk[uid, default: KeptPod(uid: uid, desired: desired)].desired = desired
      runtime.expect(HollowEnding(pod: desired.value), in: uid)
      answer = kept(uid).map(PodEvent.kept)
    case .order(let uid, let orders):
      disk[uid]?.orders = orders
      answer = .ordered(uid: uid, orders)
      if let workers = agent?.workers(of: uid) { runtime.expectEnds(of: workers, in: uid) }
      runtime.order(uid, orders, at: moment, into: &changes)
    case .startSupervisor(let uid):
      runtime.start(uid, orders: disk[uid]?.orders, at: moment, into: &changes)
    case .call(let call): answer = .called(call, runtime.answer(call))
    case .forget(let uid):
      disk[uid] = nil
      runtime.forget(uid)
    }
    // What starts or ends at once does so now.
    runtime.advance(to: moment, into: &changes)
    return (answer.map { [.runtime($0)] } ?? []) + changes.map(event(of:))
  }

  private func event(of change: HollowRuntime.Change) -> AgentCore.Event {
    switch change {
    case .observed(let uid):
      .runtime(
        .observed(
          uid: uid, runtime.record(of: uid), isSupervised: runtime.isSupervised(uid)))
    case .supervisorEnded(let uid, let end):
      .runtime(.supervisorEnded(uid: uid, end))
    }
  }

  private mutating func wake(_ moment: Moment, into effects: inout [Effect]) {
    let times = [agent == nil ? nil : agentWake, runtime.nextDue, host.nextDue].compactMap { $0 }
    guard let first = times.min(), first != askedFor else { return }
    askedFor = first
    effects.append(.wake(at: first))
  }

  private var report: NodeReport {
    var facts = HostFacts(
      hostName: configuration.agent.node, processors: configuration.processors,
      memoryKibibytes: configuration.memoryKibibytes)
    facts.storageKibibytes = 100 << 20
    facts.runtimeVersion = "hollow://1"
    var report = NodeReport(
      node: configuration.agent.node, address: configuration.address, facts: facts,
      isolation: NodeReport.Isolation(
        runtime: "hollow", cgroupMode: "none", keptLimits: ["cpu", "memory"]))
    report.port = configuration.port
    return report
  }
}

extension AgentCore.Effect {
  /// Whether a kill behind it leaves another world than a kill before it.
  fileprivate var leavesTraces: Bool {
    switch self {
    case .runtime(.call(let call)): call.purpose == .postStart || call.purpose == .preStop
    case .runtime, .supply, .volume, .saveLease, .store(.call(_, .txn)): true
    case .store, .notice, .markSession, .markShutdown, .survey, .wake, .note, .stopped: false
    }
  }
}
