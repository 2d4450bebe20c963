import Base
import JSON
import Objects
import ReconcilerKit

extension UndoCluster {
  /// The objects that users have declared.
  var declared: [StoredObject] {
    let kinds: [Kind] = [
      .namespace, .configMap, .deployment, .statefulSet, .persistentVolumeClaim, .resourceQuota,
      database,
    ]
    return kinds.flatMap { view.objects($0) }.filter { !$0.meta.isBeingDeleted }
  }

  /// Makes a random change, and returns the key of its object.
  mutating func change(as user: String, deletionsInTen: Int) -> ObjectKey {
    let volumes = view.objects(.persistentVolume).compactMap(\.objectKey)
    if random.randomBelow(10) < deletionsInTen {
      let key = pick([Self.namespace] + declared.compactMap(\.objectKey) + volumes.prefix(1))
      try? write(nil, at: key, as: user)
      return key
    }
    let (key, fields): (ObjectKey, JSONValue)
    let claims = view.objects(.persistentVolumeClaim).compactMap(\.objectKey)
    switch random.randomBelow(13) {
    case _ where view[Self.namespace] == nil: (key, fields) = (Self.namespace, [:])
    case 0..<3 where !volumes.isEmpty:
      key = pick(volumes)
      fields = ["spec": ["persistentVolumeReclaimPolicy": pick(["Retain", "Retain", "Delete"])]]
    case 0..<4:
      (key, fields) = (
        self.key(database, pick(["owning", "other"])), ["spec": ["size": pick([1, 2])]]
      )
    case 4: (key, fields) = (self.key(.configMap, "settings"), ["data": ["a": pick(["1", "2"])]])
    case 5:
      (key, fields) = (
        self.key(.persistentVolumeClaim, "files"), ["spec": Self.claimSpec("external")]
      )
    case 6:
      (key, fields) = (
        self.key(.resourceQuota, "pods"), ["spec": ["hard": ["pods": pick(["1", "9", "9"])]]]
      )
    case 12 where !claims.isEmpty:
      key = pick(claims)
      fields = ["metadata": ["annotations": ["keelson.dev/protected": pick(["true", .null])]]]
    case 7, 8:
      key = self.key(.deployment, "web")
      fields = workload(key, ["paused": pick([false, false, true])])
    default:
      key = self.key(.statefulSet, pick(["local", "external"]))
      fields = workload(
        key,
        [
          "volumeClaimTemplates": [
            ["metadata": ["name": "v"], "spec": Self.claimSpec(.string(key.name))]
          ],
          "updateStrategy": [
            "type": "RollingUpdate", "rollingUpdate": ["partition": pick([0, 0, 1])],
          ],
          "persistentVolumeClaimRetentionPolicy": [
            "whenScaled": pick(["Retain", "Delete"]), "whenDeleted": pick(["Retain", "Delete"]),
          ],
        ])
    }
    patch(key, fields, as: user)
    return key
  }

  mutating func pick<Value>(_ values: [Value]) -> Value { values[random.randomBelow(values.count)] }

  private mutating func workload(_ key: ObjectKey, _ fields: JSONValue) -> JSONValue {
    let labels: JSONValue = ["app": .string(key.name)]
    let container: JSONValue = ["name": "main", "image": pick(["v1", "v1", "v2", "bad"])]
    let spec: JSONValue = [
      "replicas": pick([0, 1, 2, 2]), "selector": ["matchLabels": labels],
      "template": ["metadata": ["labels": labels], "spec": ["containers": [container]]],
    ]
    return ["spec": JSONMergePatch.apply(fields, to: spec)]
  }
}
