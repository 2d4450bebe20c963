import Base
import EtcdAPI
import JSON
import NodeAgentCore
import Objects

/// A simulated machine: a `HollowNode` (the real agent with fake containers), its power state, its
/// agent process and its store connection.
final class SimulatedNode {
  let number: Int
  let name: String
  private var node: HollowNode
  /// Incremented whenever the agent's process starts or ends.
  private(set) var incarnation = 0
  private(set) var isPaused = false
  private var isPowered = true
  private var inbox: [HollowNode.Event] = []
  private(set) var client: SimulatedClient?
  private var pendingTxns: [StoreCallID: Int] = [:]
  private let clock: SimulatedClock

  init(number: Int, name: String, hasExits: Bool, random: inout PRNG) {
    self.number = number
    self.name = name
    var configuration = HollowNode.Configuration(node: name, seed: random.next())
    configuration.runtime.startMillisecondsMax = random.pick([0, 20, 800])
    configuration.runtime.stopMillisecondsMax = random.pick([0, 20, 3_000])
    configuration.runtime.exits = hasExits ? Probability(1, in: 6) : .never
    configuration.runtime.runMillisecondsMax = 20_000
    node = HollowNode(configuration)
    clock = SimulatedClock(random: &random)
  }

  var isAgentRunning: Bool { node.isAgentRunning }

  /// Returns the node's usage, or nil while the agent cannot respond.
  func usage(in cluster: SimulatedControlPlane) -> NodeUsage? {
    isAgentRunning && !isPaused ? node.usage(at: clock.read(in: cluster).wall) : nil
  }

  /// The sizes of the local volumes in bytes, by their names.
  var volumes: [String: Int64] { node.host.volumes }

  /// The UIDs of the pods with running containers.
  var runningPods: [String] {
    var uids: [String] = []
    for container in node.runtime.running where !uids.contains(container.uid) {
      uids.append(container.uid)
    }
    return uids
  }

  // MARK: - Lifecycle

  func start(in cluster: SimulatedControlPlane) {
    guard !node.isAgentRunning else { return }
    incarnation += 1
    isPowered = true
    let incarnation = incarnation
    client = SimulatedClient(world: cluster.world, random: cluster.world.random.fork()) {
      [unowned self, unowned cluster] event in
      guard self.incarnation == incarnation else { return }
      if case .completed(let id, let result) = event,
        let entry = pendingTxns.removeValue(forKey: id)
      {
        cluster.txnTracker.recordOutcome(entry, result)
      }
      deliver(.store(event), in: cluster)
    }
    deliver(.start, in: cluster)
  }

  /// Kills the agent's process. The containers keep running.
  func killAgent(in cluster: SimulatedControlPlane) {
    guard node.isAgentRunning else { return }
    node.killAgent()
    // Ending the process drops a tick that was queued during a pause. Schedule that tick again,
    // because the containers need ticks and each tick schedules the next.
    let wasDue = inbox.contains {
      if case .tick = $0 { true } else { false }
    }
    endProcess()
    if wasDue { cluster.schedule(.nodeTick(number), after: .milliseconds(1)) }
    cluster.scheduleNodeStart(
      of: number, after: .milliseconds(100 + cluster.world.random.randomBelow(8_000)))
  }

  func reboot(in cluster: SimulatedControlPlane) {
    guard node.isAgentRunning else { return }
    node.reboot()
    isPowered = false
    endProcess()
    reportRunningPods(in: cluster)
    cluster.scheduleNodeStart(
      of: number, after: .milliseconds(1_000 + cluster.world.random.randomBelow(30_000)))
  }

  private func endProcess() {
    incarnation += 1
    client?.stop()
    client = nil
    pendingTxns = [:]
    inbox = []
    isPaused = false
  }

  /// Pauses the whole machine.
  func pause() {
    guard node.isAgentRunning else { return }
    isPaused = true
    client?.pause()
  }

  func resume(in cluster: SimulatedControlPlane) {
    guard isPaused else { return }
    isPaused = false
    let incarnation = incarnation
    let events = exchange(&inbox, with: [])
    for event in events where self.incarnation == incarnation { deliver(event, in: cluster) }
    guard self.incarnation == incarnation else { return }
    // Resume the client last, so that its earlier events are delivered first.
    client?.resume()
  }

  func killSupervisor(in cluster: SimulatedControlPlane) {
    let uids = node.podUIDs.filter { node.runtime.isSupervised($0) }
    guard !uids.isEmpty, !isPaused else { return }
    let uid = cluster.world.random.pick(uids)
    var effects: [HollowNode.Effect] = []
    node.killSupervisor(of: uid, at: clock.read(in: cluster), into: &effects)
    perform(effects, in: cluster)
  }

  /// Delivers a tick even while the agent is down, because ticks also advance the containers.
  func tick(in cluster: SimulatedControlPlane) {
    guard isPowered else { return }
    deliver(.tick, in: cluster)
  }

  // MARK: - Events and effects

  private func deliver(_ event: HollowNode.Event, in cluster: SimulatedControlPlane) {
    if isPaused { return inbox.append(event) }
    var effects: [HollowNode.Effect] = []
    node.step([event], at: clock.read(in: cluster), into: &effects)
    perform(effects, in: cluster)
    reportRunningPods(in: cluster)
  }

  private func perform(_ effects: [HollowNode.Effect], in cluster: SimulatedControlPlane) {
    for effect in effects {
      switch effect {
      case .store(let effect):
        if case .call(let id, .txn(let txn)) = effect {
          pendingTxns[id] = cluster.txnTracker.add(
            txn, by: .node(number, incarnation: incarnation), leases: [])
        }
        if case .call(_, .range) = effect { cluster.counters.reads += 1 }
        client?.perform(effect)
      case .wake(let instant):
        cluster.schedule(.nodeTick(number), at: clock.simulationTime(of: instant))
      case .log(let logEvent): cluster.logEvent(name, logEvent.text, logEvent.fields)
      case .recordEvent, .stopped: break
      }
    }
  }

  private func reportRunningPods(in cluster: SimulatedControlPlane) {
    var pods: [String: String] = [:]
    for uid in runningPods {
      pods[uid] = cluster.podNames[uid] ?? podName(of: uid, in: cluster)
    }
    cluster.recordRunningPods(pods, on: name)
  }

  private func podName(of uid: String, in cluster: SimulatedControlPlane) -> String {
    guard let desired = node.podSpec(uid) else { return uid }
    do throws(JSONError) {
      let meta = CoreV1.Pod(value: try JSONValue(parsing: desired.value)).metadata
      let name = "\(meta.namespace)/\(meta.name)"
      cluster.podNames[uid] = name
      return name
    } catch {
      cluster.world.violations.append("\(self.name) keeps a pod that cannot be read: \(error)")
      return uid
    }
  }
}
