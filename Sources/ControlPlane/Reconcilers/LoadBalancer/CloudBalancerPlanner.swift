import Base
import JSON
import Objects
import ReconcilerKit

/// Manages the cloud load balancer of one Service.
///
///     finalizer --> record: in flight --> provider runs --> record: outcome --> Service's status
///                        ^                                      |
///                        +------- a change, or a failure -------+--> deleted: remove both
///
/// Three rules leave exactly one load balancer or none, whenever a leader is killed. The load
/// balancer is named after the Service's uid, so calls are idempotent. Every call is recorded
/// before it is made. A leader that finds another leader's call in flight waits for its timeout, so
/// that a late `ensure` cannot undo a `delete`.
struct CloudBalancerPlanner {
  private let name: String
  private let key: StoreKey
  private let settings: BalancerSettings
  private let view: ClusterView
  private let object: StoredObject?
  /// The Service, if it needs a cloud load balancer.
  private let service: LoadBalancerService?
  private let record: CloudBalancerRecord

  static let finalizer = "keelson.dev/load-balancer"
  private static let retries = Backoff(first: .seconds(1), longest: .seconds(300))

  private enum SavedState {
    /// This leader has recorded the cloud provider call in the store.
    case calling(CloudProviderCall)
    case pausing(until: WallTime)
  }

  init(uid: String, settings: BalancerSettings, view: ClusterView) {
    name = "keelson-\(uid)"
    key = .allocation(.cloudBalancer, name: uid)
    (self.settings, self.view) = (settings, view)
    object = view.object(uid: uid)
    service = LoadBalancerService(object).flatMap {
      !$0.object.meta.isBeingDeleted && $0.balancerClass(settings, in: view) == .cloud ? $0 : nil
    }
    record = CloudBalancerRecord(view[key]?.json ?? JSONObject())
  }

  func plan(_ context: inout PlanContext) -> ReconcilePlan {
    guard service != nil || view[key] != nil else { return planFinalizerRemoval() }
    guard let program = settings.provider else {
      guard let service = service ?? terminatingService else { return .nothing }
      let message = "the controller manager was started without --load-balancer-provider"
      return service.planStatus(
        service.ingress, .balancerFailed("NoProvider", message), at: context.now)
    }
    if case .calling(let call)? = context.savedState as? SavedState {
      guard let outcome = context.externalCallOutcome else {
        return .runningProgram(
          ExternalProgramCall(
            program: program, arguments: [call.verb, name], input: call.input,
            timeout: settings.providerTimeout))
      }
      context.savedState = nil
      return planAfterProviderCall(call, outcome)
    }
    if let object, service != nil, !object.meta.finalizers.contains(Self.finalizer) {
      return .singleWrite(.addingFinalizer(object, named: Self.finalizer))
    }
    // A Service must not be treated as deleted just because the cache does not have it yet.
    if let written = view[key]?.modRevision, view.syncedRevision < written {
      return .waiting(for: written)
    }
    let call = service.map { CloudProviderCall(ensuring: $0, in: view) } ?? .delete
    let reported = record.failure == nil ? service : service ?? terminatingService
    let ingress = record.ingress.map(CoreV1.LoadBalancerIngress.init(value:))
    var plan = reported?.planStatus(ingress, state, at: context.now) ?? .nothing
    guard record.isInFlight || record.failure != nil || record.input != call.input else {
      return plan
    }
    plan.requeueAfter = remainingDelay(before: call, &context)
    guard plan.requeueAfter == nil else { return plan }
    context.savedState = SavedState.calling(call)
    var started = record
    (started.calls, started.input, started.isInFlight) = (record.calls &+ 1, call.input, true)
    let guards = object.map { [StepPrecondition.unchanged($0)] } ?? []
    return .singleWrite(.put(key, started.json, from: view[key]), guards: guards)
  }

  /// Returns the remaining delay before a call, or nil if it may be made now.
  private func remainingDelay(before call: CloudProviderCall, _ context: inout PlanContext)
    -> Duration?
  {
    guard record.isInFlight || record.input == call.input else { return nil }
    if case .pausing(let deadline)? = context.savedState as? SavedState {
      return deadline > context.now
        ? .milliseconds(deadline.milliseconds - context.now.milliseconds) : nil
    }
    let pause =
      record.isInFlight
      ? settings.providerTimeout
      : Self.retries.delay(afterFailures: max(1, record.failures), random: &context.random)
    let deadline = WallTime(milliseconds: context.now.milliseconds + pause.milliseconds)
    context.savedState = SavedState.pausing(until: deadline)
    return pause
  }

  private func planAfterProviderCall(
    _ call: CloudProviderCall, _ outcome: ExternalProgramCall.Outcome
  )
    -> ReconcilePlan
  {
    var finished = record
    finished.isInFlight = false
    do {
      finished.ingress = try call.parseIngressEntries(after: outcome)
      (finished.failure, finished.failures) = (nil, 0)
      if call == .delete, let stored = view[key] { return .singleWrite(.remove(stored)) }
    } catch {
      finished.failure =
        "the provider failed to \(call.verb) load balancer \(name): \(error.reason)"
      finished.failures += 1
    }
    var step = WriteStep([.put(key, finished.json, from: view[key])])
    // Report the failure in an Event, because a Service that is no longer of type LoadBalancer has
    // no condition for it.
    if let object, service ?? terminatingService == nil, let failure = finished.failure {
      step.event = PlannedEvent.warning(object, "DeleteLoadBalancerFailed", failure)
    }
    return ReconcilePlan([step])
  }

  /// The Service, if it is being deleted and waits for the deletion of its load balancer.
  private var terminatingService: LoadBalancerService? {
    guard let service = LoadBalancerService(object), service.object.meta.isBeingDeleted else {
      return nil
    }
    return service.balancerClass(settings, in: view) == .cloud ? service : nil
  }

  private var state: Condition {
    if let failure = record.failure { return .balancerFailed("SyncLoadBalancerFailed", failure) }
    return record.isInFlight
      ? .balancerPending(
        "EnsuringLoadBalancer",
        "a call to the load balancer provider, started by the previous "
          + "controller manager leader, may still be running")
      : .balancerReady("EnsuredLoadBalancer", "the cloud load balancer \(name) exists")
  }

  private func planFinalizerRemoval() -> ReconcilePlan {
    guard let object, object.meta.finalizers.contains(Self.finalizer) else { return .nothing }
    return .singleWrite(.removingFinalizer(object, named: Self.finalizer), guards: [.absent(key)])
  }
}
