import APIServerCore
import Base
import EtcdAPI
import JSON
import Objects
import ReconcilerKit
import Registry

/// Finds the writes of an undo that delete a volume, or objects that the undo does not list.
///
/// It does not use the `keelson plan` forecast, which ignores operators and external provisioners.
struct DataLossCheck {
  private(set) var conflicts: [String] = []
  /// The volumes whose reclaim policy must not become `Delete` until they are bound again.
  private(set) var awaitingBinding: Set<ObjectKey> = []
  private let selection: ChangesToUndo
  private let reader: HistoryReader
  private let created: Set<ObjectKey>
  /// The objects that have an owner after the writes, by the owner's UID.
  private var futureDependents: [String: [StoredObject]] = [:]

  init(_ writes: [PlannedWrite], _ selection: ChangesToUndo, _ reader: HistoryReader) {
    (self.selection, self.reader) = (selection, reader)
    created = Set(writes.filter { $0.live == nil }.map(\.key))
    for write in writes {
      guard let target = write.target else { continue }
      let object = StoredObject(
        key: .object(write.key), json: target, createRevision: 0, modRevision: 0)
      for owner in object.meta.owners { futureDependents[owner.uid, default: []].append(object) }
    }
    for write in writes {
      let loss: String? =
        switch (write.live, write.target, write.key.kind) {
        case (let live?, nil, _): deletionLossWarning(of: live, at: write.key)
        case (let live?, let target?, .persistentVolume):
          updateLossWarning(ofVolume: live, to: target)
        case (let live, let target?, .statefulSet):
          scalingLossWarning(live, to: .init(target))
            ?? missingClaimWarning(of: .init(target), at: write.key)
        case (let live?, let target?, let kind) where kind.isCustom:
          operatorLossWarning(of: live, to: target)
        default: nil
        }
      if let loss { conflicts.append("\(reader.displayName(of: write.key)): \(loss)") }
    }
  }

  private var view: ClusterView { reader.request.view }

  private func deletionLossWarning(of root: StoredObject, at key: ObjectKey) -> String? {
    if Self.hasData(root) { return "deleting it can delete the data in its volume" }
    let deleted = objects(deletedWith: root)
    let found =
      deleted.first(where: Self.hasData)
      ?? deleted.first { object in
        // Ignore objects that a controller created, because it can recreate them.
        guard object.meta.controller == nil, let creation = creationEntry(of: object),
          !reader.index.origin(of: creation).isController
        else { return false }
        let isDefault = object.objectKey?.kind == .serviceAccount && object.meta.name == "default"
        return !selection.includesChange(creation) || key.kind == .namespace && !isDefault
      }
    if let found { return "deleting it also deletes \(displayName(of: found))" }
    // Operators also delete claims that have no owner reference.
    for object in [root] + deleted where object.objectKey?.kind.isCustom == true {
      let namespace = object.meta.namespace.isEmpty ? nil : object.meta.namespace
      guard let finalizer = object.meta.finalizers.first,
        let claim = view.objects(.persistentVolumeClaim, in: namespace).first(where: Self.hasData)
      else { continue }
      return
        "deleting it runs the finalizer \(finalizer), which could delete \(displayName(of: claim))"
    }
    return nil
  }

  private func objects(deletedWith root: StoredObject) -> [StoredObject] {
    var (found, seen, position) = ([root], Set([root.key]), 0)
    while position < found.count, let key = found[position].objectKey {
      let uid = found[position].meta.uid
      var next = DeletionProtection.dependentCollections(of: key, in: view).flatMap {
        view.objects($0, in: $1)
      }
      next += view.dependents(of: uid) + (futureDependents[uid] ?? [])
      found += next.filter { seen.insert($0.key).inserted }
      position += 1
    }
    return Array(found.dropFirst())
  }

  /// Returns a message if updating the volume would delete its data. A provisioner deletes a
  /// released volume even if another claim is about to bind to it.
  private mutating func updateLossWarning(ofVolume live: StoredObject, to target: JSONObject)
    -> String?
  {
    let volume = CoreV1.PersistentVolume(target)
    guard volume.spec.persistentVolumeReclaimPolicy != "Retain" else { return nil }
    let key = volume.spec.claimRef.flatMap(ObjectKey.init(claim:))
    let claim = key.flatMap { view[$0] }.flatMap { $0.meta.isBeingDeleted ? nil : $0 }
    let isUnclaimed = !["", claim?.meta.uid].contains(volume.spec.claimRef?.uid ?? "")
    if isUnclaimed, key.map(created.contains) != true {
      return "its claim was deleted, so the reclaim policy would delete its data"
    }
    if isUnclaimed || ["Released", "Failed"].contains(CoreV1.PersistentVolume(live).status.phase) {
      awaitingBinding.insert(ObjectKey(.persistentVolume, name: live.meta.name))
    }
    return nil
  }

  /// Returns a message if the update could make an operator delete claims, which it may do when a
  /// count is lowered or a list element is removed.
  private func operatorLossWarning(of live: StoredObject, to target: JSONObject) -> String? {
    let reduced = FieldChange.desiredStateChanges(from: live.json, to: target).first {
      $0.path.hasPrefix(bytes: "spec.")
        && ($0.new?.int64 ?? 0 < $0.old?.int64 ?? 0
          || $0.new?.array?.count ?? 0 < $0.old?.array?.count ?? 0)
    }
    guard let reduced, let claim = objects(deletedWith: live).first(where: Self.hasData) else {
      return nil
    }
    return "reducing \(reduced.path) could make its operator delete \(displayName(of: claim))"
  }

  private func scalingLossWarning(_ live: StoredObject?, to set: AppsV1.StatefulSet) -> String? {
    guard set.spec.persistentVolumeClaimRetentionPolicy?.whenScaled == "Delete" else { return nil }
    let stems = Set(
      set.spec.volumeClaimTemplates.map { "\($0.metadata.name)-\(set.metadata.name)" })
    func hasOrdinal(_ ordinal: Int64, _ set: AppsV1.StatefulSet) -> Bool {
      let start = max(0, set.spec.ordinals?.start ?? 0)
      return ordinal >= start && ordinal - start < set.spec.replicas ?? 1
    }
    let surplus = view.objects(.persistentVolumeClaim, in: set.metadata.namespace).first { claim in
      guard let (stem, digits) = claim.meta.name.split(atLast: "-"), let ordinal = Int64(digits),
        stems.contains(String(stem)), !claim.meta.isBeingDeleted
      else { return false }
      // A claim is deleted only together with its pod.
      let pod = ObjectKey(
        .pod, namespace: claim.meta.namespace, name: "\(set.metadata.name)-\(ordinal)")
      return !hasOrdinal(ordinal, set)
        && (view[pod] != nil || live.map { hasOrdinal(ordinal, .init($0)) } == true)
    }
    return surplus.map {
      "scaling it down deletes \(displayName(of: $0)), because of whenScaled: Delete"
    }
  }

  /// Returns a message if one of the StatefulSet's claims was deleted separately and is not
  /// restored, so that it would be replaced by a new, empty claim.
  private func missingClaimWarning(of set: AppsV1.StatefulSet, at key: ObjectKey) -> String? {
    let start = Int64(Int32(clamping: set.spec.ordinals?.start ?? 0))
    for template in set.spec.volumeClaimTemplates {
      for offset in 0..<Int64(UInt32(clamping: set.spec.replicas ?? 1)) {
        let name = "\(template.metadata.name)-\(key.name)-\(start + offset)"
        let claim = ObjectKey(.persistentVolumeClaim, namespace: key.namespace, name: name)
        guard let last = reader.entry(of: claim, at: reader.request.revision) else { break }
        guard !last.operation.leavesActive, !created.contains(claim),
          last.revision > selection.revisionBefore(key)
        else { continue }
        return
          "it would get an empty volume; first run 'keelson undo pvc/\(name) -n \(key.namespace)'"
      }
    }
    return nil
  }

  private static func hasData(_ object: StoredObject) -> Bool {
    guard object.objectKey?.kind == .persistentVolumeClaim else {
      return object.objectKey?.kind == .persistentVolume
        && CoreV1.PersistentVolume(object).spec.claimRef != nil
    }
    // An unbound claim may become bound before it is deleted.
    return !object.meta.isEphemeralClaim
  }

  private func creationEntry(of object: StoredObject) -> HistoryIndex.VersionEntry? {
    let versions = reader.index.versions(from: reader.index.entry(of: object.keyBytes))
    return versions.first { $0.revision == object.createRevision } ?? Array(versions).last
  }

  private func displayName(of object: StoredObject) -> String {
    guard let key = object.objectKey, reader.entry(of: key, at: reader.request.revision) != nil
    else { return "another object" }
    return reader.kubectlName(to: key)
  }
}

extension ObjectMeta {
  /// Whether the object is a claim that was created for one pod.
  var isEphemeralClaim: Bool {
    controller.map { $0.kind == "Pod" && name.hasPrefix(bytes: $0.name + "-") } ?? false
  }
}
