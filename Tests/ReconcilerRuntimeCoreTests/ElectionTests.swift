import Base
import EtcdAPI
import Objects
import ReconcilerKit
import ReconcilerRuntimeCore
import Registry
import Testing

/// Returns whether the call is a Txn that writes under `/nodes/`, as the commits of a
/// `PodCountReconciler` do.
func isCommit(_ call: StoreCall) -> Bool {
  guard case .txn(let txn) = call else { return false }
  return txn.success.contains { operation in
    switch operation.request {
    case .put(let put): put.key.hasPrefix("/nodes/")
    case .deleteRange(let deletion): deletion.key.hasPrefix("/nodes/")
    case .range, .txn, nil: false
    }
  }
}

extension Process {
  var filler: ReconcilerStatus { component.status.reconcilers[0] }
}

@Suite struct `An election` {
  @Test func `the oldest candidate becomes the only leader`() {
    let stage = ComponentHarness()
    stage.setDesiredCount(2)
    let processes = (0..<3).map { _ in stage.start() }
    stage.advance(.seconds(60))
    #expect(processes.map(\.filler.isLeading) == [true, false, false])
    #expect(processes.map(\.filler.isActive) == [true, false, false])
    #expect(stage.createdPodCount == 2)
  }

  @Test func `a stopping process resigns, and a standby takes over immediately`() {
    let stage = ComponentHarness()
    let (first, second) = (stage.start(), stage.start())
    stage.advance(.seconds(1))
    first.send(.stop)
    stage.settle()
    #expect(first.hasStopped)
    #expect(second.filler.isActive)
    #expect(stage.store.keys(under: "/election/").count == 1)
    stage.setDesiredCount(2)
    stage.settle()
    #expect(stage.createdPodCount == 2)
  }

  @Test func `a standby takes over from a killed leader when its lease expires, within 10 s`() {
    let stage = ComponentHarness()
    let (first, second) = (stage.start(), stage.start())
    stage.advance(.seconds(20))
    first.isAlive = false
    stage.setDesiredCount(2)
    stage.advance(.seconds(6))
    #expect(stage.createdPodCount == 0)
    stage.advance(.seconds(4))
    #expect(second.filler.isActive)
    #expect(stage.createdPodCount == 2)
  }

  @Test func `the lease ID is saved before any candidate uses it`() throws {
    let stage = ComponentHarness()
    let process = stage.start()
    var savedAtCampaign: [Int64?] = []
    process.afterCall = { call in
      if case .txn = call { savedAtCampaign.append(process.savedLease) }
    }
    stage.settle()
    let lease = try #require(process.component.status.lease)
    #expect(savedAtCampaign == [lease])
  }

  @Test func `a restarted leader revokes its old lease, and a standby takes over`() {
    let stage = ComponentHarness()
    let (first, second) = (stage.start(), stage.start())
    stage.advance(.seconds(20))
    let lease = first.savedLease
    first.isAlive = false
    stage.setDesiredCount(2)
    let third = stage.start { $0.previousLease = lease }
    stage.advance(.milliseconds(100))
    #expect(second.filler.isActive && !third.filler.isLeading)
    #expect(stage.createdPodCount == 2)
    #expect(stage.store.keys(under: "/election/").count == 2)
    // A former lease that has already expired causes no error.
    let fourth = stage.start { $0.previousLease = lease }
    stage.advance(.seconds(1))
    #expect(fourth.component.status.lease != nil && second.filler.isActive)
  }

  @Test func `a late write from a leader that was paused fails the leader check`() {
    let stage = ComponentHarness()
    let (first, second) = (stage.start(), stage.start())
    stage.advance(.seconds(1))
    first.delivery = { isCommit($0) ? .held : .immediate }
    stage.setDesiredCount(2)
    stage.settle()
    #expect(first.heldCalls.count == 2)
    first.isPaused = true
    stage.advance(.seconds(15))
    #expect(second.filler.isActive)
    #expect(stage.createdPodCount == 2)
    // The former leader's Txns reach the store only now.
    let revision = stage.store.revision
    first.release()
    #expect(stage.store.revision == revision)
    first.isPaused = false
    first.delivery = { _ in .immediate }
    stage.advance(.seconds(1))
    #expect(first.filler.counters.fenceFailures >= 1)
    #expect(!first.filler.isLeading)
    #expect(stage.createdPodCount == 2)
    // The former leader is now a candidate behind the new leader.
    second.send(.stop)
    stage.advance(.seconds(1))
    #expect(first.filler.isActive)
    stage.setDesiredCount(3)
    stage.settle()
    #expect(stage.createdPodCount == 3)
  }

  @Test func `a leader loses leadership if an administrator deletes its candidate key`() {
    let stage = ComponentHarness()
    let (first, second) = (stage.start(), stage.start())
    stage.advance(.seconds(1))
    guard
      case .candidate(let component, let lease)? = stage.store.keys(under: "/election/")
        .min(by: { $0.createRevision < $1.createRevision }).flatMap({ StoreKey($0.key) })
    else { return #expect(Bool(false), "no candidate") }
    stage.store.delete(.candidate(component: component, lease: lease))
    stage.advance(.seconds(1))
    #expect(second.filler.isActive)
    #expect(!first.filler.isLeading)
    // The process becomes a candidate again, behind the other one.
    #expect(stage.store.keys(under: "/election/").count == 2)
  }

  @Test func `after a lease is lost, a new one is granted and the candidates are recreated`() {
    let stage = ComponentHarness()
    let process = stage.start()
    stage.advance(.seconds(1))
    let lease = process.component.status.lease
    #expect(lease != nil)
    if let lease { stage.store.drop(lease: lease) }
    stage.setDesiredCount(1)
    stage.advance(.seconds(5))
    #expect(process.component.status.lease != lease)
    #expect(process.filler.isActive)
    #expect(stage.createdPodCount == 1)
  }

  @Test func `a failed lease grant is retried`() {
    let stage = ComponentHarness()
    let process = stage.start()
    var isDown = true
    process.delivery = { call in
      if case .leaseGrant = call, isDown { .requestLost } else { .immediate }
    }
    stage.advance(.seconds(10))
    #expect(!process.filler.isLeading)
    isDown = false
    stage.advance(.seconds(6))
    #expect(process.filler.isActive)
  }

  @Test func `a candidate key is found and reused if the response to its creation was lost`() {
    let stage = ComponentHarness()
    let process = stage.start()
    var lost = 0
    process.delivery = { call in
      guard case .txn(let txn) = call, lost == 0,
        case .put(let put)? = txn.success.first?.request, put.key.hasPrefix("/election/")
      else { return .immediate }
      lost += 1
      return .responseLost
    }
    stage.advance(.seconds(2))
    #expect(lost == 1)
    #expect(process.filler.isActive)
    #expect(stage.store.keys(under: "/election/").count == 1)
  }

  @Test func `each reconciler in a process has its own election`() {
    let stage = ComponentHarness()
    let left = stage.start([PodCountReconciler(name: "left")])
    let both = stage.start([PodCountReconciler(name: "left"), PodCountReconciler(name: "right")])
    stage.advance(.seconds(1))
    #expect(left.component.status.reconcilers.map(\.isActive) == [true])
    #expect(both.component.status.reconcilers.map(\.isActive) == [false, true])
    let leases = stage.store.keys(under: "/election/").map(\.lease)
    #expect(Set(leases).count == 2 && leases.count == 3)
  }
}

@Suite struct `A commit with an unknown outcome` {
  @Test(arguments: [true, false])
  func `a leader resigns if a commit times out, and creates no object twice`(wasApplied: Bool) {
    let stage = ComponentHarness()
    let process = stage.start()
    stage.advance(.seconds(1))
    let before = stage.store.keys(under: "/election/").map(\.createRevision)
    var lost = 0
    process.delivery = { call in
      guard isCommit(call), lost == 0 else { return .immediate }
      lost += 1
      return wasApplied ? .responseLost : .requestLost
    }
    stage.setDesiredCount(3)
    stage.advance(.seconds(5))
    #expect(lost == 1)
    #expect(stage.pods().count == 3)
    #expect(stage.createdPodCount == 3)
    let after = stage.store.keys(under: "/election/").map(\.createRevision)
    #expect(after.count == 1 && after != before)
    #expect(process.filler.counters.unknownOutcomes == 1)
  }

  @Test func `a timed-out write that reaches the store later fails the leader check`() {
    let stage = ComponentHarness()
    let process = stage.start()
    stage.advance(.seconds(1))
    var held: [(StoreCallID, StoreCall)] = []
    process.delivery = { isCommit($0) && held.isEmpty ? .held : .immediate }
    stage.setDesiredCount(1)
    stage.settle()
    held = process.heldCalls
    #expect(held.count == 1)
    // The outcome of the write is unknown, and the component continues.
    process.loseHeldCalls()
    stage.advance(.seconds(5))
    #expect(stage.createdPodCount == 1)
    // Now the delayed write reaches the store.
    let revision = stage.store.revision
    for (_, call) in held { _ = stage.store.respond(call, now: stage.now) }
    #expect(stage.store.revision == revision)
  }

  @Test func `the old candidate key is confirmed deleted before a new one is created`() {
    let stage = ComponentHarness()
    let process = stage.start()
    stage.advance(.seconds(1))
    var resignations = 0
    process.delivery = { call in
      if isCommit(call) && resignations == 0 { return .requestLost }
      guard case .txn(let txn) = call, case .deleteRange? = txn.success.first?.request else {
        return .immediate
      }
      resignations += 1
      // The first two requests are lost.
      return resignations < 3 ? .requestLost : .immediate
    }
    stage.setDesiredCount(1)
    stage.advance(.seconds(5))
    #expect(resignations == 3)
    #expect(stage.createdPodCount == 1)
  }

  @Test func `a reconciler without leader election retries after a lost commit`() {
    let stage = ComponentHarness()
    let process = stage.start([PodCountReconciler(electsLeader: false)])
    stage.advance(.seconds(1))
    var lost = 0
    process.delivery = { call in
      guard isCommit(call), lost == 0 else { return .immediate }
      lost += 1
      return .requestLost
    }
    stage.setDesiredCount(1)
    stage.advance(.seconds(1))
    #expect(stage.createdPodCount == 1)
    #expect(stage.store.keys(under: "/election/").isEmpty)
  }
}

@Suite struct `Reconcilers without leader election` {
  @Test func `a standby delays its work for longer after a write conflict with a slow leader`() {
    let stage = ComponentHarness()
    let reconcilers: [any Reconciler] = [
      PodCountReconciler(name: "led", prefix: "other"),
      PodCountReconciler(name: "free", electsLeader: false),
    ]
    let (first, second) = (stage.start(reconcilers), stage.start(reconcilers))
    stage.setDesiredCount(2)
    stage.advance(.seconds(3))
    first.isPaused = true
    second.delivery = { isCommit($0) ? .held : .immediate }
    stage.setDesiredCount(1)
    stage.advance(.seconds(2))
    first.isPaused = false
    stage.settle()
    second.delivery = { _ in .immediate }
    second.release()
    stage.advance(.seconds(2))
    #expect(second.component.status.reconcilers[1].counters.conflicts == 1)
    stage.advance(.seconds(6))
    first.isPaused = true
    stage.setDesiredCount(2)
    stage.advance(.seconds(3))
    #expect(stage.pods().count == 1)
    stage.advance(.seconds(2))
    #expect(stage.pods().count == 2)
  }

  @Test func `a process that leads another election acts first, so a standby has nothing to do`() {
    let stage = ComponentHarness()
    let reconcilers: [any Reconciler] = [
      PodCountReconciler(name: "led", prefix: "other"),
      PodCountReconciler(name: "free", electsLeader: false),
    ]
    let (first, second) = (stage.start(reconcilers), stage.start(reconcilers))
    stage.advance(.seconds(1))
    stage.setDesiredCount(3)
    stage.advance(.seconds(2))
    #expect(stage.createdPodCount == 3)
    let tally = second.component.status.reconcilers[1].counters
    #expect(tally.commits + tally.conflicts == 0)
    #expect(tally.plans > 1)
    // If the leader crashes, the standby acts one second later.
    first.isAlive = false
    stage.setDesiredCount(5)
    stage.advance(.milliseconds(900))
    #expect(stage.createdPodCount == 3)
    stage.advance(.milliseconds(200))
    #expect(stage.createdPodCount == 5)
  }
}

@Suite struct `Waiting for up-to-date caches before reconciling` {
  @Test func `a new leader plans nothing until it has observed the old leader's writes`() {
    let stage = ComponentHarness()
    let (first, second) = (stage.start(), stage.start())
    stage.advance(.seconds(1))
    // From now on, the standby's node watch receives no events and no progress notifications.
    second.isMuted = { $0.hasPrefix("/nodes/") }
    stage.setDesiredCount(3)
    stage.settle()
    #expect(stage.createdPodCount == 3)
    first.send(.stop)
    stage.advance(.seconds(5))
    #expect(second.filler.isLeading)
    #expect(!second.filler.isActive)
    second.isMuted = { _ in false }
    stage.advance(.seconds(1))
    #expect(second.filler.isActive)
    #expect(stage.createdPodCount == 3)
  }

  @Test func `a new leader requests watch progress once for each idle watch, and then acts`() {
    let stage = ComponentHarness()
    let process = stage.start()
    // No informer watches these keys, so the store is ahead of every watch.
    for count in 0..<5 { stage.store.put(.actualNode("n\(count)"), "{}") }
    stage.advance(.seconds(1))
    #expect(process.filler.isActive)
    // One request for the pods, one for the candidates, and one for each collection that admission
    // reads.
    #expect(process.progressRequests <= 2 + ObjectRegistry.collections.count)
  }

  @Test func `a progress request to a lagging member is repeated after a delay`() {
    let stage = ComponentHarness()
    let (first, second) = (stage.start(), stage.start())
    stage.advance(.seconds(1))
    second.lag = 4
    stage.setDesiredCount(3)
    stage.settle()
    first.send(.stop)
    stage.advance(.seconds(1))
    #expect(second.filler.isLeading && !second.filler.isActive)
    // At most one request every 20 ms, plus one for each collection that admission reads.
    #expect((2...(51 + ObjectRegistry.collections.count)).contains(second.progressRequests))
    second.lag = 0
    stage.advance(.seconds(1))
    #expect(second.filler.isActive)
    #expect(stage.createdPodCount == 3)
  }

  @Test func `a watch event ends a new leader's wait without another progress request`() {
    let stage = ComponentHarness()
    let (first, second) = (stage.start(), stage.start())
    stage.advance(.seconds(1))
    second.lag = 4
    stage.setDesiredCount(3)
    stage.settle()
    first.send(.stop)
    stage.settle()
    #expect(second.filler.isLeading && !second.filler.isActive)
    // A newer event arrives during the delay before the next request.
    let requestsBefore = second.progressRequests
    second.lag = 0
    stage.setDesiredCount(4)
    stage.settle()
    #expect(second.filler.isActive)
    #expect(stage.createdPodCount == 4)
    stage.advance(.seconds(60))
    #expect(second.progressRequests == requestsBefore)
  }

  @Test func `a key is not reconciled again until its own commit is observed`() {
    let stage = ComponentHarness()
    let process = stage.start()
    stage.advance(.seconds(1))
    process.isMuted = { $0.hasPrefix("/nodes/") }
    stage.setDesiredCount(2)
    process.isMuted = { _ in false }
    stage.settle()
    #expect(stage.createdPodCount == 2)
    // A change to another node triggers the same reconciler. This node's key is up to date by now.
    process.isMuted = { $0.hasPrefix("/nodes/") }
    stage.setDesiredCount(5)
    stage.settle()
    #expect(stage.createdPodCount == 2)
    process.isMuted = { _ in false }
    stage.settle()
    #expect(stage.createdPodCount == 5)
  }
}
