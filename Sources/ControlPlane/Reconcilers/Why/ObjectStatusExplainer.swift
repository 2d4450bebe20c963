public import Base
import JSON
import ObjectRules
public import Objects
public import ReconcilerKit
import Registry
public import Schemas

/// Explains why an object is not in its desired state, for `keelson why`.
///
/// It runs the scheduler's filters and the registry's admission itself, and does not rely on status
/// that reconcilers write. It therefore also works while the control plane is down.
public struct ObjectStatusExplainer {
  let view: ClusterView
  let now: WallTime
  /// The names of the reconcilers that are running in some process.
  private let elected: Set<String>
  let scheduling: SchedulerConfiguration
  /// Whether `view` lacks objects that the user may not read; see `ExplanationInputs`. Missing
  /// nodes or volumes then prove nothing, and the reconcilers' own reports are used instead.
  let isPartial: Bool

  /// The clock skew above which a clock is considered wrong.
  private static let skewSecondsMax: Int64 = 60

  /// `view` must contain the objects that `requiredCollections` lists, and each node's heartbeat
  /// and report.
  public init(
    _ view: ClusterView, elected: Set<String>, scheduling: SchedulerConfiguration = .init(),
    isPartial: Bool = false, now: WallTime
  ) {
    (self.view, self.elected, self.scheduling, self.now) = (view, elected, scheduling, now)
    self.isPartial = isPartial
  }

  /// A nil namespace means all namespaces.
  public static func requiredCollections(
    for object: StoredObject, types: APIResourceRegistry = APIResourceRegistry()
  )
    -> [(kind: Kind, namespace: String?)]
  {
    let clusterWideKinds: [Kind] = [
      .namespace, .node, .pod, .replicaSet, .deployment, .statefulSet, .replicationController,
      .persistentVolume, .persistentVolumeClaim, .storageClass, .podDisruptionBudget,
      .priorityClass, .runtimeClass, .deviceClass, .resourceClaim, .resourceSlice,
    ]
    let namespacedKinds: [Kind] =
      object.meta.isBeingDeleted
      ? (Kind.all + types.customKinds).filter { $0.isNamespaced && !clusterWideKinds.contains($0) }
      : [.event, .limitRange, .resourceQuota, .serviceAccount, .endpointSlice]
    let own = object.objectKey?.kind == .namespace ? object.meta.name : object.meta.namespace
    let defined = [object.customResourceKind(in: types)].compactMap { $0 }
    let ofIngress: [(Kind, String?)] = [
      (IngressClasses.kind, nil), (.service, nil), (.endpointSlice, nil), (.secret, own),
      (.configMap, own), (.networkPolicy, nil),
    ]
    let kindSpecific = object.objectKey?.kind == .ingress ? ofIngress : []
    let near: [(Kind, String?)] = own.isEmpty ? [] : namespacedKinds.map { ($0, own) }
    return (clusterWideKinds + defined).map { ($0, nil) } + near + kindSpecific
  }

  public func explain(_ object: StoredObject) -> StatusExplanation {
    if let key = object.objectKey,
      let problem = StoredObjectCheck.problem(in: object.json, at: key)
    {
      return StatusExplanation(
        "\(object.title) is ignored", "its value in the store is invalid", problem,
        suggestion: "apply a valid manifest, or see 'keelson help sidecars'")
    }
    if object.meta.isBeingDeleted { return explainDeletion(of: object) }
    if let claim = VolumeClaim(object) { return explain(claim: claim, followsPods: true) }
    switch object.objectKey?.kind {
    case .pod?: return explain(pod: object)
    case .deployment?, .replicaSet?, .statefulSet?, .daemonSet?, .replicationController?:
      return explain(workload: object)
    case .job?: return explain(job: object)
    case .service?: return explain(service: object)
    case .ingress?: return explain(ingress: object)
    case .networkPolicy?: return explain(policy: object)
    case .node?:
      return explainProblem(ofNode: object.meta.name) ?? explainPressure(on: object)
        ?? StatusExplanation("\(object.title) is ready")
    case .namespace?: return StatusExplanation("\(object.title) is active")
    default:
      return StatusExplanation(
        "\(object.title) exists and is not being deleted; for details about this kind, use "
          + "'kubectl describe'")
    }
  }

  // MARK: - Common causes

  func explainMissingLeader(of reconciler: String, waitingSince: WallTime? = nil)
    -> StatusExplanation?
  {
    guard !elected.contains(reconciler) else { return nil }
    let isScheduler = reconciler == scheduling.electionName
    let program = isScheduler ? "scheduler" : "controller-manager"
    let runsOthers = !isScheduler && elected.contains { !$0.hasPrefix("scheduler") }
    let wait = formattedAge(since: waitingSince).map { " (waiting for \($0))" } ?? ""
    return StatusExplanation(
      "no \(program) is running\(runsOthers ? " the \(reconciler) reconciler" : "")\(wait)",
      suggestion: "start one with 'keelson up' or 'keelson \(program)'")
  }

  /// Explains a timestamp that is in the future; nil for any other timestamp.
  func explainClockSkew(_ event: String, at time: WallTime?) -> StatusExplanation? {
    guard let time, seconds(from: now, to: time) > Self.skewSecondsMax else { return nil }
    let ahead = AgeFormatter.text(seconds: seconds(from: now, to: time))
    return StatusExplanation(
      "a host's clock is wrong", "\(event) at \(time.rfc3339), which is \(ahead) in the future",
      suggestion:
        "synchronize the clocks of all hosts, and delete that pod if its timestamp is wrong")
  }

  /// Explains a node problem; nil if the node sends heartbeats and is ready.
  func explainProblem(ofNode name: String) -> StatusExplanation? {
    guard let node = view[ObjectKey(.node, name: name)] else {
      if isPartial { return nil }
      return StatusExplanation("node/\(name) does not exist", suggestion: "start its node agent")
    }
    if NodeLiveness.isKnownUnresponsive(node, in: view) {
      return StatusExplanation(
        "node/\(name) is not sending heartbeats",
        "its node agent is not running or cannot reach the store",
        suggestion: "start the node agent, or, if its host is permanently lost, run 'keelson hosts "
          + "remove \(name)' (in a single-host cluster, 'kubectl delete node \(name)')")
    }
    guard node.node?.isReady == false else { return nil }
    let message = NodeLiveness.readyCondition(of: node)?.message ?? ""
    return message.isEmpty
      ? StatusExplanation("node/\(name) is not ready")
      : StatusExplanation("node/\(name) is not ready", formatAsClause(of: message))
  }

  private func explainPressure(on node: StoredObject) -> StatusExplanation? {
    let conditions = CoreV1.Node(node).status.conditions
    let active = [
      ("DiskPressure", "disk space"), ("MemoryPressure", "memory"), ("PIDPressure", "process IDs"),
    ].filter { conditions.isTrue($0.0) }
    guard !active.isEmpty else { return nil }
    return StatusExplanation(
      "\(node.title) evicts pods and rejects new ones", "it has \(formatList(active.map(\.0)))",
      suggestion: "free up \(formatList(active.map(\.1))) on its host")
  }

  /// Returns the message of the newest warning about an object. If `reasons` is not empty, only
  /// warnings with those reasons count.
  func newestWarningMessage(about object: StoredObject, reasons: [String] = []) -> String? {
    newestEvent(about: object, type: "Warning", reasons: reasons).map {
      formatAsClause(of: $0.message)
    }
  }

  func newestEvent(about object: StoredObject, type: String? = nil, reasons: [String])
    -> CoreV1.Event?
  {
    let events = view.objects(.event, in: object.meta.namespace).filter { stored in
      let event = CoreV1.Event(stored)
      return event.involvedObject.uid == object.meta.uid && event.type == type ?? event.type
        && (reasons.isEmpty || reasons.contains(event.reason))
    }
    return events.max { $0.modRevision < $1.modRevision }.map { CoreV1.Event($0) }
  }

  // MARK: - Time

  /// Returns the formatted age, or nil for a time that is unknown or in the future.
  func formattedAge(since time: WallTime?) -> String? {
    guard let time, time <= now else { return nil }
    return AgeFormatter.text(seconds: seconds(from: time, to: now))
  }

  private func seconds(from earlier: WallTime, to later: WallTime) -> Int64 {
    later.milliseconds / 1000 - earlier.milliseconds / 1000
  }
}

extension StoredObject {
  /// The object's name as on a command line, such as `pod/web`.
  var title: String { "\(objectKey?.kind.name.lowercased() ?? "")/\(meta.name)" }

  /// The namespace flag for a kubectl command on this object, with a leading space.
  var namespaceFlag: String {
    ["", "default"].contains(meta.namespace) ? "" : " -n \(meta.namespace)"
  }
}
