import JSON
import Objects
import Registry

/// One pod template in the history of a StatefulSet or a DaemonSet (apps/v1 ControllerRevision).
struct ControllerRevision {
  /// The pod label that identifies the revision that the pod was created from.
  static let podLabel = "controller-revision-hash"
  /// The maximum length of a revision's name before the hash, so that the full name fits in 253
  /// bytes.
  private static let prefixBytesMax = 223

  let object: StoredObject
  /// The revision number, as shown by `kubectl rollout history`.
  let number: Int64
  /// The value of `podLabel` on its pods: the name for a StatefulSet, the hash for a DaemonSet.
  let label: String

  init(_ object: StoredObject, of set: StoredObject) {
    self.object = object
    number = max(0, AppsV1.ControllerRevision(object).revision)
    let hash = set.objectKey?.kind == .daemonSet ? object.meta.labels[Self.podLabel] : nil
    label = hash ?? object.meta.name
  }

  var template: CoreV1.PodTemplateSpec {
    let patch = AnyKind.Workload(AppsV1.ControllerRevision(object).data ?? JSONObject())
    return CoreV1.PodTemplateSpec(patch.spec.template.json.without("$patch"))
  }

  static func revisionName(of set: StoredObject, hash: String) -> String {
    "\(set.meta.name.prefix(prefixBytesMax))-\(hash)"
  }

  /// Returns a new revision with the set's template. The set's annotations are copied for
  /// `kubernetes.io/change-cause`.
  static func makeRevision(
    _ template: CoreV1.PodTemplateSpec, of set: StoredObject, hash: String, number: Int64
  ) -> JSONObject {
    let hashLabel = set.objectKey?.kind == .daemonSet ? podLabel : "controller.kubernetes.io/hash"
    var revision = AppsV1.ControllerRevision.empty
    revision.metadata = MetaV1.ObjectMeta {
      ($0.name, $0.namespace) = (revisionName(of: set, hash: hash), set.meta.namespace)
      $0.labels = template.metadata.labels
      $0.labels[hashLabel] = hash
      $0.annotations = AnyKind.Object(set).metadata.annotations
      $0.annotations[DeletionProtection.annotation] = nil
      $0.ownerReferences = set.controllerReferences
    }
    (revision.data, revision.revision) = (revisionData(to: template), number)
    return revision.json
  }

  /// Returns the `data` of a revision.
  static func revisionData(to template: CoreV1.PodTemplateSpec) -> JSONObject? {
    // `kubectl rollout undo` sends the data as a strategic merge patch. To detect whether there is
    // anything to undo, kubectl compares the data byte for byte with a patch that it generates.
    // That patch has sorted members, and lacks the empty `creationTimestamp` that stored templates
    // may have.
    var patch = template
    patch.json["$patch"] = "replace"
    if patch.metadata.creationTimestamp == nil { patch.metadata.creationTimestamp = nil }
    return AnyKind.Workload { $0.spec.template = patch }.value.sorted.object
  }
}

extension StoredObject {
  var revisionLabel: String { meta.labels[ControllerRevision.podLabel] ?? "" }
}
