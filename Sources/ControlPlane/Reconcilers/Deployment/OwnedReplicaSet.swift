import Base
import JSON
import Objects
import Registry

/// A ReplicaSet of a Deployment, with the fields that a rollout needs.
struct OwnedReplicaSet {
  let object: StoredObject
  let key: ObjectKey
  let replicas: Int64
  let status: Status
  let minReadySeconds: Int64
  /// The value of `deployment.kubernetes.io/revision`, or 0 if it is missing.
  let revision: Int64

  /// The last reported status (apps/v1 ReplicaSetStatus).
  struct Status {
    var replicas: Int64
    var ready: Int64
    var available: Int64
    var observedGeneration: Int64

    init(_ status: AppsV1.ReplicaSetStatus) {
      replicas = max(0, status.replicas)
      ready = max(0, status.readyReplicas)
      available = max(0, status.availableReplicas)
      observedGeneration = status.observedGeneration
    }
  }

  init?(_ object: StoredObject) {
    guard let key = object.objectKey else { return nil }
    self.object = object
    self.key = key
    let set = AppsV1.ReplicaSet(object)
    replicas = set.spec.replicas?.asCount ?? 1
    minReadySeconds = max(0, set.spec.minReadySeconds)
    status = Status(set.status)
    revision = Self.parseNonNegativeInt(object.meta.annotations[DeploymentAnnotation.revision]) ?? 0
  }

  var name: String { key.name }
  var hash: String { object.meta.labels[TemplateHash.label] ?? "" }
  var template: CoreV1.PodTemplateSpec { AppsV1.ReplicaSet(object).spec.template }
  var isBeingDeleted: Bool { object.meta.isBeingDeleted }
  var isActive: Bool { replicas > 0 && !isBeingDeleted }
  /// The Deployment's replica count when this set was last scaled
  /// (`deployment.kubernetes.io/desired-replicas`).
  var desired: Int64? { intAnnotation(DeploymentAnnotation.desiredReplicas) }
  /// The Deployment's replicas plus surge when this set was last scaled
  /// (`deployment.kubernetes.io/max-replicas`).
  var maxAtDesired: Int64? { intAnnotation(DeploymentAnnotation.maxReplicas) }

  /// Whether its controller has observed the current spec. The set then has at most
  /// `status.replicas` or `replicas` pods, whichever is greater.
  var isObserved: Bool { status.observedGeneration >= object.meta.generation }

  private func intAnnotation(_ name: String) -> Int64? {
    Self.parseNonNegativeInt(object.meta.annotations[name]).map { min($0, Int64(Int32.max)) }
  }

  static func parseNonNegativeInt(_ text: String?) -> Int64? {
    guard let text, let number = Int64(text), number >= 0 else { return nil }
    return number
  }

  static func isOlder(_ left: OwnedReplicaSet, _ right: OwnedReplicaSet) -> Bool {
    let (leftTime, rightTime) = (left.object.meta.creationTime, right.object.meta.creationTime)
    if leftTime == rightTime { return left.name < right.name }
    guard let leftTime else { return true }
    guard let rightTime else { return false }
    return leftTime < rightTime
  }
}

/// Annotations that a Deployment's controller writes (pkg/controller/deployment/util).
enum DeploymentAnnotation {
  static let revision = "deployment.kubernetes.io/revision"
  static let revisionHistory = "deployment.kubernetes.io/revision-history"
  static let desiredReplicas = "deployment.kubernetes.io/desired-replicas"
  static let maxReplicas = "deployment.kubernetes.io/max-replicas"
  static let changeCause = "kubernetes.io/change-cause"
  /// Marks the set that an automatic rollback returns to.
  static let fallback = "keelson.dev/last-complete"

  static let notCopied: Set<String> = [
    revision, revisionHistory, desiredReplicas, maxReplicas, fallback,
    RestartOnChangeReconciler.digestsAnnotation, ReplicaOverride.annotation,
    DeletionProtection.annotation, "kubectl.kubernetes.io/last-applied-configuration",
    "deprecated.deployment.rollback.to",
  ]
}
