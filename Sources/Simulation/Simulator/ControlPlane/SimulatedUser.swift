import ReconcilerRuntimeCore
import Base
import EtcdAPI
import Objects
import ReconcilerKit
import Registry

/// A user who follows a script, writes through the normal registry, observes the cluster through a
/// watch, and retries rejected writes.
final class SimulatedUser {
  static let finalizer = "example.com/hold"

  private var remaining: ArraySlice<UserAction>
  private var random: PRNG
  private var recurringActions: [UserAction.RecurringAction] = []
  private let registry = ObjectRegistry(writer: "user")
  private var client: SimulatedClient?
  private var nextCall: UInt64 = 1
  private var pending: (id: StoreCallID, entry: Int, isAction: Bool)?
  /// The revision of the user's last write, which must be observed before the next action.
  private var requiredRevision: Int64 = 0
  /// The user waits after an unknown outcome, because the write may still be applied and could
  /// recreate an object that was deleted since.
  private var pausedUntil = Instant.start
  private var attempts = 0
  private var actionStartedAt = Instant.start
  /// The registry's last rejection of the current action.
  private var rejection: WriteRejection?

  init(actions: [UserAction], random: PRNG) {
    self.random = random
    remaining = actions[...]
  }

  var isDone: Bool { remaining.isEmpty && pending == nil }

  var waitingFor: String {
    (remaining.first?.name ?? "an answer") + (rejection.map { ", refused: \($0)" } ?? "")
  }

  func start(in cluster: SimulatedControlPlane) {
    client = SimulatedClient(world: cluster.world, random: random.fork()) {
      [unowned self, unowned cluster] event in
      if case .completed(let id, let result) = event { handleResult(id, result, in: cluster) }
    }
    scheduleNextAction(in: cluster)
  }

  private func scheduleNextAction(in cluster: SimulatedControlPlane) {
    cluster.schedule(.user, after: .milliseconds(100 + random.randomBelow(cluster.plan.userPause)))
  }

  /// Runs one iteration: the recurring actions first, then the next action.
  func runIteration(in cluster: SimulatedControlPlane) {
    scheduleNextAction(in: cluster)
    let observer = cluster.observer
    guard pending == nil, observer.revision >= requiredRevision,
      cluster.world.queue.now >= pausedUntil
    else { return }
    for recurringAction in recurringActions {
      guard let step = withActionContext(recurringAction, in: cluster) else { continue }
      return send(step, isAction: false, in: cluster)
    }
    guard let action = remaining.first else { return }
    attempts += 1
    switch withActionContext(action.decide, in: cluster) {
    case .done: finishAction(in: cluster)
    case .wait:
      // Skip an optional action that cannot be performed, such as deleting a pod that never
      // appears.
      if attempts > 12, action.isOptional { finishAction(in: cluster) }
    case .write(let step): send(step, isAction: true, in: cluster)
    }
  }

  private func withActionContext<Output>(
    _ body: (inout UserAction.Context) -> Output, in cluster: SimulatedControlPlane
  ) -> Output {
    var context = UserAction.Context(
      cluster: cluster, random: random, attempt: attempts,
      waited: cluster.world.queue.now - actionStartedAt)
    defer { random = context.random }
    return body(&context)
  }

  private func finishAction(in cluster: SimulatedControlPlane) {
    if let recurringAction = remaining.popFirst()?.recurringAction {
      recurringActions.append(recurringAction)
    }
    attempts = 0
    actionStartedAt = cluster.world.queue.now
    rejection = nil
  }

  // MARK: - Calls

  private func send(_ step: WriteStep, isAction: Bool, in cluster: SimulatedControlPlane) {
    var context = PlanContext(now: cluster.now, random: random.fork())
    let transaction: ObjectTransaction
    do throws(WriteRejection) {
      transaction = try registry.transaction(
        for: step, in: cluster.observer.view, context: &context)
    } catch {
      rejection = error
      return
    }
    guard !transaction.writes.isEmpty else {
      if isAction { finishAction(in: cluster) }
      return
    }
    let txn = transaction.txnRequest(eventLease: 0)
    let id = StoreCallID(nextCall)
    nextCall += 1
    pending = (id, cluster.txnTracker.add(txn, by: .user, leases: []), isAction)
    client?.perform(.call(id, .txn(txn)))
  }

  private func handleResult(
    _ id: StoreCallID, _ result: StoreResult, in cluster: SimulatedControlPlane
  ) {
    guard let call = pending, call.id == id else { return }
    pending = nil
    cluster.txnTracker.recordOutcome(call.entry, result)
    switch result {
    case .txn(let response):
      requiredRevision = response.header?.revision ?? 0
      guard response.succeeded else { return }
      cluster.counters.userWrites += 1
      if call.isAction, remaining.first?.isRepeated == false { finishAction(in: cluster) }
    case .unknown:
      pausedUntil = cluster.world.queue.now + .seconds(8)
      if call.isAction, remaining.first?.isOptional == true { finishAction(in: cluster) }
    case .rejected, .range, .leaseGrant, .leaseKeepAlive, .leaseRevoke:
      return
    }
  }
}
