import Base
import JSON
public import Objects
public import ReconcilerKit

/// Maintains a mirror pod in the API, including its status, for each static pod that a node
/// reports. A deleted mirror pod is recreated, and the static pod is not affected.
public struct MirrorPodReconciler: Reconciler {
  public let name = "mirror-pods"
  public let fieldManager = "kubelet"
  public let electsLeader = false
  public let collections: [KeyCollection] = [
    .objects(.namespace), .objects(.node), .objects(.pod), .nodes,
  ]

  /// As with the kubelet, this annotation holds the static pod's own uid.
  private static let hashKey = "kubernetes.io/config.hash"
  private static let uidPrefix = "static-"
  private static let volumeFields: Set = ["name", "hostPath", "emptyDir", "downwardAPI", "image"]

  public init() {}

  static func staticPodUID(of pod: StoredObject) -> String? {
    pod.meta.annotations[hashKey].flatMap { $0.hasPrefix(uidPrefix) ? $0 : nil }
  }

  public func affectedKeys(old: StoredObject?, new: StoredObject?, in view: ClusterView)
    -> [WorkKey]
  {
    guard let object = new ?? old else { return [] }
    switch object.key {
    case .actualPod(_, let uid): return uid.hasPrefix(Self.uidPrefix) ? [.key(object.key)] : []
    case .heartbeat(let node): return Self.staticPodReportKeys(view.entries(ofNode: node))
    case .object(let key) where key.kind == .pod:
      guard let uid = Self.staticPodUID(of: object), let node = object.pod?.node else { return [] }
      // Also queue the node's other reports, because a new version of the static pod may be waiting
      // for this name.
      return [.key(.actualPod(node: node, uid: uid))]
        + Self.staticPodReportKeys(view.entries(ofNode: node))
    case .object(let key) where key.kind == .node && old == nil:
      return Self.staticPodReportKeys(view.entries(ofNode: key.name))
    default: return []
    }
  }

  private static func staticPodReportKeys(_ entries: some Sequence<StoredObject>) -> [WorkKey] {
    entries.compactMap { entry in
      guard case .actualPod(_, let uid) = entry.key, uid.hasPrefix(uidPrefix) else { return nil }
      return .key(entry.key)
    }
  }

  public func reconcile(_ key: WorkKey, in view: ClusterView, context: inout PlanContext)
    -> ReconcilePlan
  {
    guard case .key(let reportKey) = key, case .actualPod(let node, let uid) = reportKey else {
      return .nothing
    }
    let report = view[reportKey]
    // An invalid report does not mean that the static pod was removed.
    if report?.json["failure"] != nil { return .nothing }
    let reportGuards = [report.map(StepPrecondition.unchanged) ?? .absent(reportKey)]
    let manifest = report?.json["staticPod"]?.object.map { CoreV1.Pod($0) }
    guard let mirror = view.pods(onNode: node).first(where: { Self.staticPodUID(of: $0) == uid })
    else {
      guard let manifest else { return .nothing }
      return Self.planCreation(manifest, uid: uid, on: node, guards: reportGuards, in: view)
    }
    guard let report, manifest != nil, !mirror.meta.isBeingDeleted else {
      if mirror.meta.isBeingDeleted, !mirror.meta.finalizers.isEmpty { return .nothing }
      return .singleWrite(
        .delete(mirror, DeleteOptions(gracePeriodSeconds: 0)), guards: reportGuards)
    }
    return PodStatusReconciler.planStatusMerge(
      report, into: mirror, on: node, in: view, now: context.now)
  }

  /// The static pod runs although admission has rejected its mirror pod.
  public func reportRejection(
    _ rejection: WriteRejection, of key: WorkKey, in view: ClusterView, context: inout PlanContext
  ) -> ReconcilePlan {
    guard case .key(.actualPod(let name, _)) = key, let node = view[ObjectKey(.node, name: name)]
    else { return .nothing }
    return .recordingEvents([.warning(node, "FailedMirrorPod", rejection.message)], in: view)
  }

  private static func planCreation(
    _ manifest: CoreV1.Pod, uid: String, on node: String, guards: [StepPrecondition],
    in view: ClusterView
  ) -> ReconcilePlan {
    let (name, namespace) = (manifest.metadata.name, manifest.metadata.namespace)
    guard name.hasSuffix(bytes: "-" + node),
      let key = PodConfigSources.key(.pod, name, in: namespace),
      view[key] == nil, !manifest.spec.isEmpty, hasNoAPIObjectReferences(manifest.spec),
      let owner = view[ObjectKey(.node, name: node)]
    else { return .nothing }
    // The creation of a namespace does not queue this key, so it is polled.
    guard view[ObjectKey(.namespace, name: namespace)] != nil else {
      return ReconcilePlan(requeueAfter: .seconds(10))
    }
    var pod = CoreV1.Pod.empty
    pod.metadata = MetaV1.ObjectMeta {
      ($0.name, $0.namespace, $0.labels) = (name, namespace, manifest.metadata.labels)
      $0.annotations = manifest.metadata.annotations
      $0.annotations.merge([
        hashKey: uid, "kubernetes.io/config.mirror": uid, "kubernetes.io/config.source": "file",
      ])
      $0.ownerReferences = owner.controllerReferences
      $0.ownerReferences[0].blockOwnerDeletion = nil
    }
    pod.spec = manifest.spec
    pod.spec.nodeName = node
    pod.spec.tolerations.append(.init { ($0.operator, $0.effect) = ("Exists", "NoExecute") })
    return .singleWrite(.create(.pod, pod.json), guards: guards)
  }

  /// Whether a spec refers to no API objects. A node may read the objects that its pods refer to,
  /// and controls its own reports, so a mirror pod must not refer to any.
  private static func hasNoAPIObjectReferences(_ spec: CoreV1.PodSpec) -> Bool {
    let references = PodReferences(of: CoreV1.Pod { $0.spec = spec })
    return spec.volumes.flatMap(\.json.members).allSatisfy { volumeFields.contains($0.name) }
      && spec.serviceAccountName.isEmpty && spec.serviceAccount.isEmpty
      && spec.resourceClaims.isEmpty && references.secrets.isEmpty && references.configMaps.isEmpty
  }
}
