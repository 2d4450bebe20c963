public import Base
public import Objects

/// The result of one reconciliation: the writes to make, and when to reconcile the key again.
public struct ReconcilePlan: Equatable, Sendable {
  /// Each step becomes one store Txn, and must leave the cluster in a valid state.
  public var steps: [WriteStep]
  public var order: StepOrder
  /// The delay after which the key is reconciled again. If nil, only a change triggers it.
  public var requeueAfter: Duration?
  /// The key is reconciled again once all collections of the cache are synced to this revision.
  /// Needed for decisions that rely on an object being absent, such as the last dependent of an
  /// owner.
  public var awaitedRevision: Int64?
  /// A metrics request. The key is reconciled again with the response in `PlanContext.podMetrics`.
  public var podMetricsRequest: PodMetricsRequest?
  /// An external call to run. The key is reconciled again with the outcome in
  /// `PlanContext.externalCallOutcome`.
  public var externalCall: ExternalProgramCall?
  /// Why the reconciler ignores the API object of this key. It is reported as an Event, and by
  /// `keelson status` until a later plan has no problem.
  public var problem: String?

  public enum StepOrder: Hashable, Sendable {
    /// Each step starts after the previous one is committed.
    case sequential
    /// The steps do not depend on each other, and may be in flight concurrently.
    case independent
  }

  public init(
    _ steps: [WriteStep] = [], order: StepOrder = .sequential, requeueAfter: Duration? = nil
  ) {
    self.steps = steps
    self.order = order
    self.requeueAfter = requeueAfter
  }

  public static let nothing = ReconcilePlan()

  public static func waiting(for revision: Int64) -> ReconcilePlan {
    var plan = ReconcilePlan()
    plan.awaitedRevision = revision
    return plan
  }

  public static func requestingPodMetrics(_ request: PodMetricsRequest) -> ReconcilePlan {
    var plan = ReconcilePlan()
    plan.podMetricsRequest = request
    return plan
  }

  /// A key has at most one external call in flight.
  public static func runningProgram(_ externalCall: ExternalProgramCall) -> ReconcilePlan {
    var plan = ReconcilePlan()
    plan.externalCall = externalCall
    return plan
  }
}

/// A group of writes that is committed atomically, in one Txn. It writes at most one object per API
/// collection, because a client that resumes a watch at a resourceVersion could miss the second
/// one. The exception is ResourceQuotas: every quota whose usage the object increases is written in
/// the same Txn.
public struct WriteStep: Hashable, Sendable {
  public var intents: [WriteIntent]
  /// Preconditions for the step, in addition to those implied by the intents.
  public var preconditions: [StepPrecondition]
  /// An Event that is written in the same Txn, so it exists exactly if the change is committed.
  @IndirectOptional public var event: PlannedEvent?
  /// The transaction that an API server built from the intents for API objects (see
  /// `DelegatedAdmissionRequest`). Reconcilers leave it nil.
  @IndirectOptional public var admittedTransaction: ObjectTransaction?

  public init(_ intents: [WriteIntent], guards: [StepPrecondition] = [], event: PlannedEvent? = nil)
  {
    self.intents = intents
    self.preconditions = guards
    self.event = event
  }
}

/// A precondition of a step: a key must still be in the state in which the reconciler read it.
public struct StepPrecondition: Hashable, Sendable {
  public let key: StoreKey
  public let revision: ObjectTransaction.Precondition.Revision

  public init(key: StoreKey, revision: ObjectTransaction.Precondition.Revision) {
    self.key = key
    self.revision = revision
  }

  /// A `modRevision` of 0 means that the key must not exist.
  public init(key: StoreKey, modRevision: Int64) {
    self.init(key: key, revision: .modified(modRevision))
  }

  public static func unchanged(_ object: StoredObject) -> StepPrecondition {
    StepPrecondition(key: object.key, modRevision: object.modRevision)
  }

  /// Requires that the object has not been deleted or recreated since it was read. It may have
  /// changed.
  public static func exists(_ object: StoredObject) -> StepPrecondition {
    StepPrecondition(key: object.key, revision: .created(object.createRevision))
  }

  public static func absent(_ key: StoreKey) -> StepPrecondition {
    StepPrecondition(key: key, modRevision: 0)
  }
}

/// An Event (core/v1) to record for an object, as shown by `kubectl describe` and `kubectl get
/// events`.
public struct PlannedEvent: Hashable, Sendable {
  public var regarding: StoredObject
  public var type: EventType
  /// A single CamelCase word, such as `Scheduled`, `FailedScheduling` or `SuccessfulCreate`.
  public var reason: String
  public var message: String

  public enum EventType: String, Sendable {
    case normal = "Normal"
    case warning = "Warning"
  }

  public init(regarding: StoredObject, type: EventType = .normal, reason: String, message: String) {
    self.regarding = regarding
    self.type = type
    self.reason = reason
    self.message = message
  }
}
