import APIServerCore
import Base
import JSON
import Objects
import ReconcilerKit
import Reconcilers
import Registry

/// The ReplicaSets or the ControllerRevision that a deleted workload needs in order to run its
/// earlier pods again.
///
/// They are created first and without an owner, and the restored workload adopts them.
struct WorkloadRevisionRestorer {
  private(set) var writes: [PlannedWrite] = []
  private(set) var problem: String?
  private let reader: HistoryReader

  init(of key: ObjectKey, at revision: Int64, _ reader: HistoryReader) throws {
    self.reader = reader
    guard [.deployment, .statefulSet].contains(key.kind),
      let entry = reader.entry(of: key, at: revision), entry.operation.leavesActive
    else { return }
    let object = try reader.storedObject(entry)
    if key.kind == .statefulSet {
      try addRevision(of: AppsV1.StatefulSet(object), entry)
    } else if AppsV1.Deployment(object).spec.paused || !WorkloadStatus(object).isRolledOut
      || !WorkloadStatus(object).isCurrent
    {
      try addReplicaSets(of: AppsV1.Deployment(object), at: revision)
    }
  }

  private mutating func addReplicaSets(of deployment: AppsV1.Deployment, at revision: Int64) throws
  {
    let owner = deployment.metadata
    let stem = ObjectKey(.replicaSet, namespace: owner.namespace, name: owner.name + "-")
    let prefix = StoreKey.object(stem).bytes
    var active: [ObjectKey: JSONObject] = [:]
    for object in reader.index.objects where object.key.hasPrefix(prefix) {
      guard let entry = reader.index.entry(of: object, at: revision), entry.operation.leavesActive,
        reader.mayRead(entry), let key = reader.key(of: entry)
      else { continue }
      var set = AppsV1.ReplicaSet(try reader.storedObject(entry).without("status"))
      guard ObjectMeta(of: set.json).controller?.uid == owner.uid, set.spec.replicas != 0 else {
        continue
      }
      set.metadata.json = set.metadata.json.without(
        "uid", "creationTimestamp", "generation", "managedFields", "ownerReferences",
        "resourceVersion")
      active[key] = set.json
    }
    for (key, set) in active where deployment.spec.paused || active.count > 1 {
      planCreation(set, at: key)
    }
  }

  private mutating func addRevision(of set: AppsV1.StatefulSet, _ entry: HistoryIndex.VersionEntry)
    throws
  {
    let name = set.status.currentRevision
    guard name != set.status.updateRevision else { return }
    guard set.spec.updateStrategy.rollingUpdate?.partition ?? 0 > 0 else {
      guard !WorkloadStatus(set.json).isRolledOut else { return }
      return problem = "its rollout had not finished, and now all pods get the newest template"
    }
    for version in reader.index.versions(from: entry) where reader.mayRead(version) {
      let earlier = try reader.storedObject(version)
      guard WorkloadStatus(earlier).isCurrent,
        AppsV1.StatefulSet(earlier).status.updateRevision == name
      else { continue }
      let key = ObjectKey(.controllerRevision, namespace: set.metadata.namespace, name: name)
      return planCreation(
        InitialControllerRevision.makeRevisionJSON(named: name, of: earlier), at: key)
    }
    problem =
      "the history lacks the template of the pods below its partition, so they get the newest one"
  }

  private mutating func planCreation(_ object: JSONObject, at key: ObjectKey) {
    guard reader.request.view[key] == nil else { return }
    guard reader.request.allows(AccessAttributes("create", key.kind, in: key.namespace)) else {
      return problem =
        "its pods get the newest template, because you may not create \(key.kind.plural)"
    }
    writes.append(PlannedWrite(key: key, live: nil, target: object))
  }
}
