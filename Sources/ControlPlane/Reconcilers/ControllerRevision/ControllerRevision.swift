import JSON
import Objects

/// One pod template in the history of a StatefulSet or a DaemonSet (apps/v1 ControllerRevision).
struct ControllerRevision {
  /// The label by which a pod names the revision that it was made from.
  static let podLabel = "controller-revision-hash"
  /// Leaves room for the hash within the 253 bytes of a name.
  private static let prefixBytesMax = 223

  let object: StoredObject
  /// The place in the history, which `kubectl rollout history` shows.
  let number: Int64
  /// The value of `podLabel` on its pods: the name for a StatefulSet, the hash for a DaemonSet.
  let label: String

  init(_ object: StoredObject, of set: StoredObject) {
    self.object = object
    number = max(0, object.json["revision"]?.int64 ?? 0)
    let hash = set.objectKey?.kind == .daemonSet ? object.meta.labels[Self.podLabel] : nil
    label = hash ?? object.meta.name
  }

  var template: PodTemplate {
    let patch = object.json["data"]?["spec"]?["template"]?.object ?? JSONObject()
    return PodTemplate(.object(patch.without("$patch")))
  }

  static func name(of set: StoredObject, hash: String) -> String {
    "\(set.meta.name.prefix(prefixBytesMax))-\(hash)"
  }

  /// Returns a new revision that records the set's template and, for the sake of
  /// `kubernetes.io/change-cause`, the set's annotations.
  static func record(
    _ template: JSONValue, of set: StoredObject, hash: String, number: Int64
  ) -> JSONObject {
    let hashLabel = set.objectKey?.kind == .daemonSet ? podLabel : "controller.kubernetes.io/hash"
    var revision = JSONObject()
    revision.edit("metadata") { meta in
      meta["name"] = .string(name(of: set, hash: hash))
      meta["namespace"] = .string(set.meta.namespace)
      meta["labels"] = template["metadata"]?["labels"]
      meta.edit("labels") { $0[hashLabel] = .string(hash) }
      meta["annotations"] = set.json["metadata"]?["annotations"]
      meta["ownerReferences"] = set.objectKey.map { [OwnerReference.controller(set, $0).json] }
    }
    // `kubectl rollout undo` sends the data as a strategic merge patch. To see whether there is
    // anything to undo, it compares the bytes with a patch of its own, whose members are sorted
    // and which, since kubectl 1.34, lacks the empty `creationTimestamp`.
    var patch = template.object ?? JSONObject()
    patch["$patch"] = "replace"
    patch.edit("metadata") { if $0["creationTimestamp"] == .null { $0["creationTimestamp"] = nil } }
    revision["data"] = ["spec": ["template": JSONValue.object(patch).sorted]]
    revision["revision"] = .number(number)
    return revision
  }
}

extension StoredObject {
  /// The label of the revision that a pod was made from. It is empty if the pod names none.
  var revisionLabel: String { meta.labels[ControllerRevision.podLabel] ?? "" }
}
