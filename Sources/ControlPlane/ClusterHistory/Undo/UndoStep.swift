import Base
import HTTP
import JSON
import Objects
import ReconcilerKit

/// One write of an undo. The client sends it as an ordinary API request with its own credentials.
struct UndoStep {
  let key: ObjectKey
  /// Nil for a creation.
  let live: StoredObject?
  /// Nil for a deletion.
  let target: JSONObject?
  /// The field managers to restore afterwards. Otherwise the next server-side apply would conflict.
  var managedFields: JSONValue?

  /// The sort key. Dependencies precede workloads, and webhooks follow the workloads they need.
  var order: (Int, Bytes) {
    let first: [Kind] = [
      .customResourceDefinition, .namespace, .priorityClass, .storageClass, .runtimeClass,
      .serviceAccount, .clusterRole, .role, .clusterRoleBinding, .roleBinding, .secret, .configMap,
      .persistentVolume, .persistentVolumeClaim, .networkPolicy, .service, .limitRange,
      .resourceQuota,
    ]
    let rank =
      first.firstIndex(of: key.kind) ?? first.count
      + (AdmissionRules.isConfiguration(key.kind) ? 1 : 0)
    return (target == nil ? 100 - rank : rank, StoreKey.object(key).bytes)
  }

  func json(_ reader: HistoryReader) -> JSONValue {
    var json = reader.identity(of: key)
    let apiVersion = (target ?? live?.json)?["apiVersion"]?.string ?? key.kind.apiVersion
    // A stored value is not trusted to name a path.
    let version = PercentEncoding.encoded(String(apiVersion.split(byte: "/").last ?? ""))
    let root = key.kind.group.isEmpty ? "/api" : "/apis/\(key.kind.group)"
    let scope = key.namespace.isEmpty ? "" : "/namespaces/\(PercentEncoding.encoded(key.namespace))"
    let collection = "\(root)/\(version)\(scope)/\(key.kind.plural)"
    var request = JSONObject()
    request["path"] = .string("\(collection)/\(PercentEncoding.encoded(key.name))")
    request["managedFields"] = managedFields
    var fields: [FieldChange] = []
    let resourceVersion = JSONValue.string("\(live?.modRevision ?? 0)")
    switch (live, target) {
    case (let live?, var target?):
      fields = FieldChange.declared(from: live.json, to: target)
      target.edit("metadata") { $0["resourceVersion"] = resourceVersion }
      (json["action"], request["body"]) = ("update", .object(target))
    case (nil, let target?): (json["action"], request["body"]) = ("create", .object(target))
    case (_, nil):
      json["action"] = "delete"
      request["body"] = [
        "propagationPolicy": "Background", "preconditions": ["resourceVersion": resourceVersion],
      ]
    }
    json["fields"] = .array(fields.map { $0.json(of: key.kind) })
    json["request"] = .object(request)
    return .object(json)
  }
}
