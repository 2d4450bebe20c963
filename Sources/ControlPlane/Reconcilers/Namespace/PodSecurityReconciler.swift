import JSON
public import Objects
public import ReconcilerKit
import Registry

/// Sets the default Pod Security level to `baseline` once a node runs containers as root, unless
/// the cluster has a default level.
///
/// It first labels the namespaces whose workloads need more, so that no existing workload stops.
/// A cluster without such a node gets no level, because all its pods are host processes.
public struct PodSecurityReconciler: Reconciler {
  public let name = "pod-security"
  public let collections = PodSecurityExemption.kinds.map(KeyCollection.objects) + [.nodes]

  public init() {}

  public func affectedKeys(old: StoredObject?, new: StoredObject?, in view: ClusterView)
    -> [WorkKey]
  {
    guard let new, new.objectKey?.kind == .namespace || Self.runsContainersAsRoot(new),
      !DefaultPodSecurity.isChosen(in: view)
    else { return [] }
    return [.everything]
  }

  public func reconcile(
    _ key: WorkKey, in view: ClusterView, context: inout PlanContext
  ) -> ReconcilePlan {
    guard let system = view[DefaultPodSecurity.key], !DefaultPodSecurity.isChosen(in: view),
      view.objects(in: .nodes).contains(where: Self.runsContainersAsRoot)
    else { return .nothing }
    let exemptions = PodSecurityExemption.all(in: view)
    guard !exemptions.isEmpty else {
      return .singleWrite(Self.setLabel(DefaultPodSecurity.label, to: "baseline", on: system))
    }
    let steps = exemptions.map {
      WriteStep(
        [Self.setLabel(DefaultPodSecurity.enforceLabel, to: "privileged", on: $0.namespace)],
        event: PlannedEvent(
          regarding: $0.namespace, type: .warning, reason: "PodSecurityExempted",
          message: "Allowed privileged pods because of \($0.reason)"))
    }
    return ReconcilePlan(steps, order: .independent)
  }

  private static func runsContainersAsRoot(_ report: StoredObject) -> Bool {
    guard case .actualNode = report.key, let isolation = report.json["isolation"] else {
      return false
    }
    return isolation["root"] == true && isolation["runtime"] == "containers"
  }

  private static func setLabel(_ label: String, to level: String, on object: StoredObject)
    -> WriteIntent
  {
    var namespace = CoreV1.Namespace(object)
    namespace.metadata.labels[label] = level
    return .update(from: object, to: namespace.json)
  }
}
