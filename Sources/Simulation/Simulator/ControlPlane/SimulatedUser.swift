import Base
import EtcdAPI
import Objects
import ReconcilerKit
import Registry

/// A person with a script, who writes through the same registry as everybody, sees the cluster
/// through a watch, and tries again what was refused.
final class SimulatedUser {
  static let finalizer = "example.com/hold"

  private var remaining: ArraySlice<UserAction>
  private var random: PRNG
  private var habits: [UserAction.Habit] = []
  private let registry = ObjectRegistry(writer: "user")
  private var caller: SimulatedClient?
  private var nextCall: UInt64 = 1
  private var pending: (id: StoreCallID, entry: Int, isAction: Bool)?
  /// Nothing is decided before the view has this revision.
  private var wanted: Int64 = 0
  /// After an unknown outcome the late write may still come: whoever deletes what it made anew
  /// would meet it again.
  private var patientUntil = Instant(nanoseconds: 0)
  private var attempts = 0
  private var actionBegan = Instant(nanoseconds: 0)
  /// The registry's last word against the present action.
  private var rejection: Rejection?

  init(actions: [UserAction], random: PRNG) {
    self.random = random
    remaining = actions[...]
  }

  /// Everything was asked for and taken.
  var isDone: Bool { remaining.isEmpty && pending == nil }

  /// For reports: what is not done yet.
  var waitingFor: String {
    (remaining.first?.name ?? "an answer") + (rejection.map { ", refused: \($0)" } ?? "")
  }

  func start(in cluster: ControlCluster) {
    caller = SimulatedClient(world: cluster.world, random: random.fork()) {
      [unowned self, unowned cluster] event in
      if case .answered(let id, let answer) = event { answered(id, answer, in: cluster) }
    }
    plan(in: cluster)
  }

  private func plan(in cluster: ControlCluster) {
    cluster.plan(.user, after: .milliseconds(100 + random.below(cluster.plan.userPause)))
  }

  /// One turn: the habits first, then the next action.
  func act(in cluster: ControlCluster) {
    plan(in: cluster)
    let observer = cluster.observer
    guard pending == nil, observer.revision >= wanted, cluster.world.queue.now >= patientUntil
    else {
      return
    }
    for habit in habits {
      guard let step = consider(habit, in: cluster) else { continue }
      return send(step, isAction: false, in: cluster)
    }
    guard let action = remaining.first else { return }
    attempts += 1
    switch consider(action.decide, in: cluster) {
    case .done:
      finish(in: cluster)
    case .wait:
      // What nobody can do now, such as deleting a pod that never comes, is left.
      if attempts > 12, action.isOptional { finish(in: cluster) }
    case .write(let step):
      send(step, isAction: true, in: cluster)
    }
  }

  private func consider<Answer>(
    _ question: (inout UserAction.Turn) -> Answer, in cluster: ControlCluster
  ) -> Answer {
    var turn = UserAction.Turn(
      cluster: cluster, random: random, number: attempts,
      waited: cluster.world.queue.now - actionBegan)
    defer { random = turn.random }
    return question(&turn)
  }

  private func finish(in cluster: ControlCluster) {
    if let habit = remaining.popFirst()?.habit { habits.append(habit) }
    attempts = 0
    actionBegan = cluster.world.queue.now
    rejection = nil
  }

  // MARK: - Calls

  private func send(_ step: Step, isAction: Bool, in cluster: ControlCluster) {
    var context = PlanContext(now: cluster.now, random: random.fork())
    let transaction: ObjectTransaction
    do throws(Rejection) {
      transaction = try registry.transaction(
        for: step, in: cluster.observer.view, context: &context)
    } catch {
      rejection = error
      return
    }
    guard !transaction.writes.isEmpty else {
      if isAction { finish(in: cluster) }
      return
    }
    let txn = TxnRequest(transaction)
    let id = StoreCallID(nextCall)
    nextCall += 1
    pending = (id, cluster.ledger.add(txn, by: .user, leases: []), isAction)
    caller?.perform(.call(id, .txn(txn)))
  }

  private func answered(_ id: StoreCallID, _ answer: StoreResult, in cluster: ControlCluster) {
    guard let call = pending, call.id == id else { return }
    pending = nil
    cluster.ledger.settle(call.entry, answer)
    switch answer {
    case .txn(let response):
      wanted = response.header?.revision ?? 0
      guard response.succeeded else { return }
      cluster.counters.userWrites += 1
      if call.isAction, remaining.first?.isRepeated == false { finish(in: cluster) }
    case .unknown:
      patientUntil = cluster.world.queue.now + .seconds(8)
      if call.isAction, remaining.first?.isOptional == true { finish(in: cluster) }
    case .refused, .range, .leaseGrant, .leaseKeepAlive, .leaseRevoke:
      return
    }
  }
}

extension TxnRequest {
  /// Without a fence: the user leads nothing.
  init(_ transaction: ObjectTransaction) {
    self.init()
    compare = transaction.compares.map { expectation in
      switch expectation.revision {
      case .modified(let revision):
        Compare(target: .mod, key: expectation.key, targetUnion: .modRevision(revision))
      case .created(let revision):
        Compare(target: .create, key: expectation.key, targetUnion: .createRevision(revision))
      }
    }
    success = transaction.writes.map { write in
      switch write {
      case .put(let key, let value), .putEvent(let key, let value):
        RequestOp(request: .put(PutRequest(key: key.bytes, value: value)))
      case .delete(let key):
        RequestOp(request: .deleteRange(DeleteRangeRequest(key: key.bytes)))
      }
    }
  }
}

extension Instant {
  var milliseconds: Int64 { nanoseconds / 1_000_000 }

  /// The true civil time. A run begins on 2026-01-01 at 00:00 UTC, and the clock of each process
  /// and node is up to half a second ahead.
  var wall: WallTime { WallTime(milliseconds: 1_767_225_600_000 + milliseconds) }
}
