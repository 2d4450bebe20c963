import Base
public import JSON
import KubeClientCore
public import Objects

/// The state of an object that `keelson apply --wait` waits for.
public enum ObjectReadiness: Equatable, Sendable {
  /// There is nothing more to wait for.
  case done(String)
  case waiting(String)
  /// The object will not become ready unless it is changed.
  case failed(String)

  /// `applied` is the object as it was when the wait started. `lateBindingClasses` are the storage
  /// classes that bind a volume only when a pod uses it.
  public init(
    _ kind: Kind, _ object: JSONValue, applied: JSONValue, lateBindingClasses: Set<String>
  ) {
    if object.uid != applied.uid {
      self = .failed("deleted")
    } else if object.isBeingDeleted {
      self = .failed("being deleted")
    } else if object.at("spec", "template", "spec") != applied.at("spec", "template", "spec") {
      // Otherwise an automatic rollback would count as a successful rollout.
      self = .failed("rolled back, or changed by another client")
    } else if kind == .persistentVolumeClaim {
      self = Self.claimReadiness(object, lateBindingClasses: lateBindingClasses)
    } else {
      self = Self.readiness(of: object, kind)
    }
  }

  public var description: String {
    switch self {
    case .done(let text): text
    case .waiting(let text): "waiting: " + text
    case .failed(let text): "failed: " + text
    }
  }

  private static let ready = ObjectReadiness.done("ready")
  private static let unobserved = ObjectReadiness.waiting(
    "its controller has not processed the latest change yet")

  private static func readiness(of object: JSONValue, _ kind: Kind) -> ObjectReadiness {
    switch kind {
    case .deployment, .statefulSet, .daemonSet, .replicaSet, .replicationController:
      object.isObserved ? workloadReadiness(object, kind) : unobserved
    case .pod: podReadiness(object)
    case .job: jobReadiness(object)
    case .service where object.at("spec", "type") == "LoadBalancer":
      object.at("status", "loadBalancer", "ingress").elements.isEmpty
        ? .waiting("no load balancer address yet") : ready
    case .customResourceDefinition: conditionReadiness("Established", of: object)
    case _ where kind.plural == "apiservices": conditionReadiness("Available", of: object)
    case _ where kind.group == "keelson.dev" && kind.plural == "rollouts": rolloutReadiness(object)
    case _ where object.condition("Ready").isNull: ready
    case _:
      object.isObserved || object.at("status", "observedGeneration").isNull
        ? conditionReadiness("Ready", of: object) : unobserved
    }
  }

  /// The rules of `kubectl rollout status`.
  private static func workloadReadiness(_ object: JSONValue, _ kind: Kind) -> ObjectReadiness {
    func statusCount(_ field: String) -> Int64 { object.at("status", field).int64 ?? 0 }
    let progress = object.condition("Progressing")
    if progress.at("reason") == "ProgressDeadlineExceeded" {
      return .failed(progress.at("message").string ?? "progress deadline exceeded")
    }
    let (desired, current, updated, available) =
      kind == .daemonSet
      ? (
        statusCount("desiredNumberScheduled"), statusCount("currentNumberScheduled"),
        statusCount("updatedNumberScheduled"), statusCount("numberAvailable")
      )
      : (
        object.at("spec", "replicas").int64 ?? 1, statusCount("replicas"),
        statusCount("updatedReplicas"), statusCount("availableReplicas")
      )
    let strategy = object.at("spec", "updateStrategy")
    let updatesPods = kind == .deployment || strategy.at("type") == "RollingUpdate"
    let toUpdate =
      desired - min(desired, max(0, strategy.at("rollingUpdate", "partition").int64 ?? 0))
    if updatesPods, updated < toUpdate { return .waiting("\(updated) of \(toUpdate) pods updated") }
    if current > desired { return .waiting("\(current - desired) old pods still running") }
    return available < desired ? .waiting("\(available) of \(desired) pods available") : ready
  }

  private static func podReadiness(_ pod: JSONValue) -> ObjectReadiness {
    let phase = pod.at("status", "phase").string ?? "Pending"
    if phase == "Succeeded" { return .done("completed") }
    if phase == "Failed" {
      return .failed(pod.at("status", "message").string ?? "a container failed")
    }
    let statuses = pod.at("status", "containerStatuses").elements
    // A pod's status has no generation, and stays ready for a moment after its image is changed.
    let images = pod.at("spec", "containers").elements.map { [$0.at("name"), $0.at("image")] }
    if !statuses.allSatisfy({ images.contains([$0.at("name"), $0.at("image")]) }) {
      return .waiting("a container still runs its previous image")
    }
    if pod.condition("Ready").at("status") == "True" { return ready }
    let reason = statuses.compactMap { $0.at("state", "waiting", "reason").string }.first
    return .waiting(reason ?? (phase == "Running" ? "running, but not ready" : phase))
  }

  private static func jobReadiness(_ job: JSONValue) -> ObjectReadiness {
    if job.condition("Complete").at("status") == "True" { return .done("completed") }
    let failure = job.condition("Failed")
    if failure.at("status") == "True" { return .failed(failure.at("message").string ?? "") }
    if job.at("spec", "suspend") == true { return .done("suspended") }
    let succeeded = job.at("status", "succeeded").int64 ?? 0
    return .waiting("\(succeeded) of \(job.at("spec", "completions").int64 ?? 1) pods completed")
  }

  private static func claimReadiness(_ claim: JSONValue, lateBindingClasses: Set<String>)
    -> ObjectReadiness
  {
    if claim.at("status", "phase") == "Bound" { return .done("bound") }
    if claim.at("status", "phase") == "Lost" { return .failed("its volume is lost") }
    let isUnused = claim.annotation("volume.kubernetes.io/selected-node") == nil
    return isUnused
      && lateBindingClasses.contains(claim.at("spec", "storageClassName").string ?? "")
      ? .done("will be bound when a pod uses it") : .waiting("not bound to a volume")
  }

  private static func rolloutReadiness(_ rollout: JSONValue) -> ObjectReadiness {
    guard rollout.isObserved else { return unobserved }
    let phase = rollout.at("status", "phase").string ?? "Progressing"
    let message = rollout.at("status", "message").string ?? phase
    return phase == "Healthy" ? ready : phase == "Degraded" ? .failed(message) : .waiting(message)
  }

  private static func conditionReadiness(_ type: String, of object: JSONValue) -> ObjectReadiness {
    let condition = object.condition(.string(type))
    return condition.at("status") == "True"
      ? ready : .waiting(condition.at("message").string ?? "the condition \(type) is not true")
  }
}
