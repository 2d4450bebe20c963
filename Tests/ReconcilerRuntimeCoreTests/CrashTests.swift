import Base
import EtcdAPI
import Objects
import ReconcilerKit
import ReconcilerRuntimeCore
import Testing

/// Tests a minimal cluster under faults. Every created object has a new name, so each bug leaves a
/// surplus object.
@Suite struct `A control plane component under faults` {
  /// Kills the process after each of its writes in turn. Another process then takes over.
  @Test(arguments: [ReconcilePlan.StepOrder.sequential, .independent])
  func `if a process is killed after any write, the next one reaches the desired state`(
    order: ReconcilePlan.StepOrder
  ) {
    var writes = 0
    var moment = 0
    while moment <= writes {
      let stage = ComponentHarness()
      stage.setDesiredCount(4)
      var filler = PodCountReconciler()
      filler.order = order
      let first = stage.start([filler])
      var count = 0
      first.afterCall = { call in
        guard case .txn = call else { return }
        count += 1
        if count == moment { first.isAlive = false }
      }
      stage.advance(.seconds(1))
      writes = max(writes, count)
      let second = stage.start([filler])
      stage.advance(.seconds(15))
      #expect(second.filler.isActive == (moment > 0), "killed after Txn \(moment)")
      #expect(stage.pods().count == 4, "killed after Txn \(moment)")
      #expect(stage.createdPodCount == 4, "killed after Txn \(moment)")
      stage.setDesiredCount(1)
      stage.advance(.seconds(1))
      #expect(stage.pods().count == 1, "killed after Txn \(moment)")
      moment += 1
    }
    // One candidate key and four pods.
    #expect(writes == 5)
  }

  @Test func `a compacted watch causes a relist, which detects the missed deletions`() {
    let stage = ComponentHarness()
    let process = stage.start()
    stage.setDesiredCount(3)
    stage.advance(.seconds(1))
    process.isMuted = { $0.hasPrefix("/nodes/") }
    for pod in stage.pods().prefix(2) {
      if let key = StoreKey(pod.key) { stage.store.delete(key) }
    }
    stage.store.compact()
    process.isMuted = { _ in false }
    stage.advance(.seconds(1))
    #expect(stage.pods().count == 3)
    #expect(stage.createdPodCount == 5)
    let nodes = process.component.status.informers.first { $0.collection == .nodes }
    #expect(nodes?.lists == 2)
  }

  /// Found by seed 330 of the `storage` scenario: the new list equals the old view.
  @Test func `a pod created and deleted within compacted revisions is created again`() {
    let stage = ComponentHarness()
    let process = stage.start()
    stage.advance(.seconds(1))
    process.afterCall = { call in
      if case .txn = call { process.isMuted = { $0.hasPrefix("/nodes/") } }
    }
    stage.setDesiredCount(1)
    stage.advance(.seconds(1))
    process.afterCall = { _ in }
    #expect(stage.createdPodCount == 1)
    for key in stage.pods().compactMap({ StoreKey($0.key) }) { stage.store.delete(key) }
    stage.store.compact()
    process.isMuted = { _ in false }
    stage.advance(.seconds(1))
    #expect(stage.pods().count == 1)
    #expect(stage.createdPodCount == 2)
  }

  @Test func `a watch that the store cancels is restarted with a list after a delay`() {
    let stage = ComponentHarness()
    let process = stage.start()
    stage.setDesiredCount(1)
    stage.advance(.seconds(1))
    process.endWatches(.permissionDenied)
    stage.setDesiredCount(2)
    stage.settle()
    #expect(stage.createdPodCount == 1)
    stage.advance(.seconds(1))
    #expect(stage.createdPodCount == 2)
  }

  /// In these seeded runs, leaders crash or pause beyond their lease and resume, requests and
  /// responses are lost, delayed Txns arrive late, and the history is compacted. At every revision
  /// there are at most the desired number of pods, and no Txn from a non-leader is applied.
  @Test func `the writes of two components never interleave under random faults`() {
    for seed in 0..<60 {
      var scenario = ComponentFaultScenario(seed: UInt64(seed))
      scenario.run()
      #expect(scenario.violation == nil, "seed \(seed)")
    }
  }
}

#if PLANTED_BUGS
  @Suite struct `Deliberately injected bugs in a control plane component` {
    /// The bugs that this small setup can expose. The others need the pods and nodes of the
    /// simulator.
    @Test(arguments: [
      PlantedBug.noFence, .fenceWithoutRange, .planBeforeOwnCommit, .staleAfterWinning,
    ])
    func `the random fault scenarios detect each injected bug`(bug: PlantedBug) {
      let seed = (0..<200).first { seed in
        var scenario = ComponentFaultScenario(seed: UInt64(seed)) { $0.plantedBug = bug }
        scenario.run()
        return scenario.violation != nil
      }
      #expect(seed != nil)
    }
  }
#endif

/// A seeded sequence of faults and changes on a `ComponentHarness`.
private struct ComponentFaultScenario {
  let stage = ComponentHarness()
  var random: PRNG
  var desiredCount = 3
  var violation: String?
  private var alive: [Process] = []
  private var checkedCount = 0
  private var pods = 0
  private let configure: (inout ControlComponent.Configuration) -> Void
  /// The election candidates by key, according to the store's history.
  private var candidates: [Bytes: (created: Int64, lease: Int64)] = [:]

  init(
    seed: UInt64, configure: @escaping (inout ControlComponent.Configuration) -> Void = { _ in }
  ) {
    random = PRNG(seed: seed)
    self.configure = configure
  }

  mutating func run() {
    stage.setDesiredCount(desiredCount)
    start()
    start()
    for _ in 0..<40 where violation == nil {
      performRandomAction()
      stage.advance(.milliseconds(Int64(random.randomBelow(3000))))
      check()
    }
    for process in alive {
      process.delivery = { _ in .immediate }
      process.rejection = { _ in nil }
      process.isMuted = { _ in false }
      process.isPaused = false
      process.release()
    }
    start()
    stage.advance(.seconds(60))
    check()
    if violation == nil && stage.pods().count != desiredCount {
      violation = "\(stage.pods().count) pods in the end, \(desiredCount) wanted"
    }
  }

  private mutating func start() {
    let entropy = random.next()
    alive.append(
      stage.start { configuration in
        configuration.entropy = entropy
        configure(&configuration)
      })
  }

  private mutating func performRandomAction() {
    let process = alive[random.randomBelow(alive.count)]
    switch random.randomBelow(12) {
    case 0:
      process.isAlive = false
      alive.removeAll { $0 === process }
      start()
    case 1: process.isPaused.toggle()
    case 2:
      // Only increase the desired count. After a decrease, surplus pods would not indicate a bug.
      desiredCount += 1
      stage.setDesiredCount(desiredCount)
    case 3:
      for pod in stage.pods().prefix(1) {
        if let key = StoreKey(pod.key) { stage.store.delete(key) }
      }
    case 4: stage.store.compact()
    case 5, 6:
      var dice = random.fork()
      process.delivery = { call in
        guard isCommit(call) else { return .immediate }
        switch dice.randomBelow(4) {
        case 0: return .held
        case 1: return .responseLost
        case 2: return .requestLost
        default: return .immediate
        }
      }
    case 7:
      process.delivery = { _ in .immediate }
      process.rejection = { _ in nil }
    case 8: process.isMuted = { $0.hasPrefix("/nodes/") }
    case 9:
      process.isMuted = { _ in false }
      process.deliversSlowly.toggle()
    case 10:
      var dice = random.fork()
      process.rejection = { isCommit($0) && dice.randomBelow(3) == 0 ? .noSpace : nil }
    default:
      if random.randomBelow(2) == 0 {
        process.release()
      } else {
        process.loseHeldCallsUntilLater()
      }
    }
  }

  private mutating func check() {
    for (revision, events) in stage.store.history.dropFirst(checkedCount) {
      let writer = stage.writers[revision].map { stage.processes[$0] }
      for event in events {
        guard let value = event.kv, let key = StoreKey(value.key) else { continue }
        let isCreated = event.type == .put && value.createRevision == value.modRevision
        switch key {
        case .candidate, .policy, .balancer:
          candidates[value.key] =
            event.type == .delete ? nil : (value.createRevision, value.lease)
        case .desiredPod:
          if isCreated { pods += 1 }
          if event.type == .delete { pods -= 1 }
          checkWriterIsLeader(writer, at: revision)
        case .object, .grant, .actualPod, .actualNode, .heartbeat, .allocation, .actualProxy,
          .actualBalancer, .desiredIngress, .actualIngress,
          .desiredVolume, .actualVolume,
          .record, .drain:
          break
        }
        if pods > desiredCount { violation = "\(pods) pods at revision \(revision)" }
      }
    }
    checkedCount = stage.store.history.count
  }

  /// Checks that the writer was the oldest candidate when its Txn was applied.
  private mutating func checkWriterIsLeader(_ writer: Process?, at revision: Int64) {
    guard let writer else { return }
    let leader = candidates.min { $0.value.created < $1.value.created }
    guard let leader, writer.leases.contains(leader.value.lease) else {
      violation = "revision \(revision) was written by one that did not lead"
      return
    }
  }
}
