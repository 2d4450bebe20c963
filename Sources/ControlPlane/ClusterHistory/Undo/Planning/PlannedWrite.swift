import Base
import HTTP
import JSON
import Objects
import ReconcilerKit
import Registry

/// The change that an undo makes to one object.
struct PlannedWrite {
  let key: ObjectKey
  /// The current object, or nil for a creation.
  let live: StoredObject?
  /// The object to write, or nil for a deletion.
  let target: JSONObject?
  var managedFields: JSONValue?
  /// Whether the write uses a pod's `resize` subresource.
  var isResize = false

  /// The sort key: dependencies precede workloads, and webhooks follow the workloads they need.
  var order: (Int, Bytes) {
    let first: [Kind] = [
      .customResourceDefinition, .namespace, .priorityClass, .storageClass, .runtimeClass,
      .serviceAccount, .clusterRole, .role, .clusterRoleBinding, .roleBinding, .secret, .configMap,
      .persistentVolume, .persistentVolumeClaim, .networkPolicy, .service, .limitRange,
      .resourceQuota, .replicaSet, .controllerRevision,
    ]
    let rank =
      first.firstIndex(of: key.kind) ?? first.count
      + (AdmissionRules.isConfiguration(key.kind) ? 1 : 0)
    return (target == nil ? 100 - rank : rank, StoreKey.object(key).bytes)
  }

  var action: UndoStep.Action { target == nil ? .delete : live == nil ? .create : .update }

  func undoStep(_ reader: HistoryReader) -> UndoStep {
    let apiVersion = (target ?? live?.json)?["apiVersion"]?.string ?? key.kind.apiVersion
    // The stored `apiVersion` is not trusted, so it is escaped before it becomes part of a path.
    let version = PercentEncoding.encoded(String(apiVersion.split(byte: "/").last ?? ""))
    let root = key.kind.group.isEmpty ? "/api" : "/apis/\(key.kind.group)"
    let scope = key.namespace.isEmpty ? "" : "/namespaces/\(PercentEncoding.encoded(key.namespace))"
    let collection = "\(root)/\(version)\(scope)/\(key.kind.plural)"
    let resourceVersion = JSONValue.string("\(live?.modRevision ?? 0)")
    let deleteOptions: JSONValue = [
      "propagationPolicy": "Background", "preconditions": ["resourceVersion": resourceVersion],
    ]
    var (object, fields) = (target, [FieldChange]())
    if let live, let target {
      fields = FieldChange.desiredStateChanges(from: live.json, to: target)
      object?.editMember("metadata") { $0["resourceVersion"] = resourceVersion }
    }
    let path = "\(collection)/\(PercentEncoding.encoded(key.name))"
    return UndoStep(
      action: action, path: isResize ? path + "/resize" : path,
      body: object.map(JSONValue.object) ?? deleteOptions, managedFields: managedFields,
      reference: reader.kubectlName(to: key), resource: key.kind.qualifiedPlural,
      namespace: key.namespace, name: key.name, fields: fields.map { $0.json(of: key.kind) })
  }
}
