import Base
import JSON
import Objects
import ReconcilerKit

/// Keeps the balancer that a cloud has for one Service.
///
///     finalizer --> ledger: under way --> provider runs --> ledger: outcome --> Service's status
///                        ^                                      |
///                        +------- a change, or a failure -------+--> deleted: ledger, finalizer go
///
/// Three things leave exactly one balancer or none, wherever a leader is killed. The balancer is
/// named by the Service's uid, so a call can be repeated. Every call is written down before it is
/// made, so none is forgotten. And a leader that finds another's call under way waits until its
/// time is over, so that a late `ensure` cannot undo a `delete`.
struct CloudBalancer {
  private let name: String
  private let key: StoreKey
  private let settings: BalancerSettings
  private let view: ClusterView
  private let object: StoredObject?
  /// The Service, provided that it wants a balancer of the cloud.
  private let service: BalancedService?
  private let ledger: CloudLedger

  static let finalizer = "keelson.dev/load-balancer"
  private static let retries = Backoff(first: .seconds(1), longest: .seconds(300))

  private enum Memory {
    /// This leader has written the call down.
    case calling(ProviderCall)
    case pausing(until: WallTime)
  }

  init(uid: String, settings: BalancerSettings, view: ClusterView) {
    name = "keelson-\(uid)"
    key = .allocation(.cloudBalancer, name: uid)
    (self.settings, self.view) = (settings, view)
    object = view.object(uid: uid)
    service = BalancedService(object).flatMap {
      !$0.object.meta.isBeingDeleted && $0.balancerClass(settings, in: view) == .cloud ? $0 : nil
    }
    ledger = CloudLedger(view[key]?.json ?? JSONObject())
  }

  func plan(_ context: inout PlanContext) -> Plan {
    guard service != nil || view[key] != nil else { return release() }
    guard let program = settings.provider else {
      guard let service = service ?? leaving else { return .nothing }
      let message = "the controller manager was started without --load-balancer-provider"
      return service.show(service.ingress, .balancerFailed("NoProvider", message), at: context.now)
    }
    if case .calling(let call)? = context.memory as? Memory {
      guard let outcome = context.errandOutcome else {
        return .running(
          ExternalCall(
            program: program, arguments: [call.verb, name], input: call.input,
            patience: settings.patience))
      }
      context.memory = nil
      return end(call, outcome)
    }
    if let object, service != nil, !object.meta.finalizers.contains(Self.finalizer) {
      return protect(object)
    }
    // A Service must not be taken for gone only because the view lacks it yet.
    if let written = view[key]?.modRevision, view.reached < written {
      return .waiting(for: written)
    }
    let call = service.map { ProviderCall(ensuring: $0, in: view) } ?? .delete
    let told = ledger.failure == nil ? service : service ?? leaving
    let ingress = ledger.ingress.map(CoreV1.LoadBalancerIngress.init(value:))
    var plan = told?.show(ingress, state, at: context.now) ?? .nothing
    guard ledger.isUnderWay || ledger.failure != nil || ledger.input != call.input else {
      return plan
    }
    plan.lookAgain = pause(before: call, &context)
    guard plan.lookAgain == nil else { return plan }
    context.memory = Memory.calling(call)
    var begun = ledger
    (begun.calls, begun.input, begun.isUnderWay) = (ledger.calls &+ 1, call.input, true)
    let guards = object.map { [Guard.unchanged($0)] } ?? []
    return Plan([Step([.put(key, begun.json, from: view[key])], guards: guards)])
  }

  /// Returns the time that has still to pass before a call; nil if it may be made now.
  private func pause(before call: ProviderCall, _ context: inout PlanContext) -> Duration? {
    guard ledger.isUnderWay || ledger.input == call.input else { return nil }
    if case .pausing(let end)? = context.memory as? Memory {
      return end > context.now ? .milliseconds(end.milliseconds - context.now.milliseconds) : nil
    }
    let pause =
      ledger.isUnderWay
      ? settings.patience
      : Self.retries.delay(afterFailures: max(1, ledger.failures), random: &context.random)
    let end = WallTime(milliseconds: context.now.milliseconds + pause.milliseconds)
    context.memory = Memory.pausing(until: end)
    return pause
  }

  private func end(_ call: ProviderCall, _ outcome: ExternalCall.Outcome) -> Plan {
    var ended = ledger
    ended.isUnderWay = false
    do {
      ended.ingress = try call.ingress(after: outcome)
      (ended.failure, ended.failures) = (nil, 0)
      if call == .delete, let stored = view[key] { return Plan([Step([.remove(stored)])]) }
    } catch {
      ended.failure = "the provider failed to \(call.verb) load balancer \(name): \(error.reason)"
      ended.failures += 1
    }
    var step = Step([.put(key, ended.json, from: view[key])])
    // A Service of another type has no condition that could tell of it.
    if let object, service ?? leaving == nil, let failure = ended.failure {
      step.event = EventNote(
        regarding: object, type: .warning, reason: "DeleteLoadBalancerFailed", message: failure)
    }
    return Plan([step])
  }

  /// The Service, provided that it is deleted and waits for its balancer to go.
  private var leaving: BalancedService? {
    guard let service = BalancedService(object), service.object.meta.isBeingDeleted else {
      return nil
    }
    return service.balancerClass(settings, in: view) == .cloud ? service : nil
  }

  private var state: Condition {
    if let failure = ledger.failure { return .balancerFailed("SyncLoadBalancerFailed", failure) }
    return ledger.isUnderWay
      ? .balancerAwaited(
        "EnsuringLoadBalancer",
        "a call to the load balancer provider, started by the previous "
          + "controller manager leader, may still be running")
      : .balancerReady("EnsuredLoadBalancer", "the cloud load balancer \(name) exists")
  }

  // MARK: - The finalizer

  private func protect(_ object: StoredObject) -> Plan {
    var updated = AnyKind.Object(object)
    updated.metadata.finalizers.append(Self.finalizer)
    return Plan([Step([.update(from: object, to: updated.json)])])
  }

  private func release() -> Plan {
    guard let object, object.meta.finalizers.contains(Self.finalizer) else { return .nothing }
    return Plan([Step([.free(object, of: Self.finalizer)], guards: [.absent(key)])])
  }
}
