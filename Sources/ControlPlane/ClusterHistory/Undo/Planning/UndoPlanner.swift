import APIServerCore
import Base
import EtcdAPI
import JSON
import Objects
import ReconcilerKit
import Reconcilers
import Registry

/// Builds an `UndoPlan` from the history and the current state.
struct UndoPlanner {
  private(set) var plan: UndoPlan
  private let reader: HistoryReader
  private let selection: ChangesToUndo
  private var writes: [PlannedWrite] = []
  /// The writes that let retained volumes bind to their restored claims.
  private var reservations: [ObjectKey: PlannedWrite] = [:]
  private var readiness: PostUndoReadinessCheck

  init(_ reader: HistoryReader) throws {
    self.reader = reader
    selection = try ChangesToUndo(reader)
    readiness = PostUndoReadinessCheck(selection, reader)
    plan = UndoPlan(
      id: selection.clientName.id, clientName: selection.clientName.text, until: selection.until)
    (plan.notes, plan.problems) = (selection.notes, selection.problems)
    plan.terminating = selection.remainingDependents.map(reader.displayName)
    for (key, entry) in selection.firstEntries.sorted(by: { $0.value.position < $1.value.position })
    where !key.containers.contains(where: isDeletedByThisUndo) {
      try planWrites(RevertedObjectState(key, from: entry.revision, selection, reader))
    }
    let losses = DataLossCheck(writes, selection, reader)
    let later = losses.awaitingBinding.union(reservations.keys)
    plan.deferred = writes.filter { later.contains($0.key) }.map { $0.undoStep(reader) }
    let changes = writes.filter { !later.contains($0.key) } + reservations.values
    writes = changes.sorted { $0.order < $1.order }.flatMap { allowedWrites(for: $0) }
    plan.steps = writes.map { $0.undoStep(reader) }
    plan.conflicts += losses.conflicts
    plan.problems += readiness.problems
    plan.unready = readiness.unready
    // A forecast cannot write to subresources.
    let forecastWrites = writes.filter { !$0.isResize }
    guard reader.request["forecast"] == "true", plan.terminating.isEmpty,
      let forecast = reader.forecast(of: forecastWrites)
    else { return }
    plan.forecast = forecast.effects
    plan.predictsFailure =
      forecast.changes.count < forecastWrites.count
      || !readiness.workloads.isDisjoint(with: forecast.problems.compactMap(\.key))
  }

  private var view: ClusterView { reader.request.view }

  private func isDeletedByThisUndo(_ key: ObjectKey) -> Bool {
    reader.index.versions(from: reader.entry(of: key, at: reader.request.revision))
      .prefix { !$0.operation.leavesActive }.contains {
        selection.isMadeByThisUndo($0) && !selection.includesChange($0)
      }
  }

  private mutating func planWrites(_ undo: RevertedObjectState) throws {
    let (key, title) = (undo.key, reader.displayName(of: undo.key))
    if key.kind == .pod, let live = undo.live,
      DeletedObjectRecreation.isRecreatedByController(.pod, live.meta)
    {
      if key == reader.named { plan.problems.append("\(title): a controller manages it") }
      return
    }
    guard !undo.isVersionMissing else {
      return plan.problems.append("\(title): the history does not have its earlier version")
    }
    guard try mayRestoreValues(undo) else {
      return plan.problems.append("\(title): \(EarlierSecretAccess.requirement)")
    }
    // If the history has a newer version than the cache, the stored value is unreadable: the cache
    // keeps the last readable version.
    if let last = reader.entry(of: key, at: reader.request.revision), last.operation.leavesActive,
      !last.isObserved, last.revision > view[key]?.modRevision ?? 0
    {
      return plan.problems.append(
        "\(title): its stored value is unreadable; remove it with 'keelson delete', and undo that")
    }
    if let deletion = undo.repeatedDeletion, ![.job, .replicaSet].contains(key.kind) {
      return plan.problems.append(
        "\(title): \(reader.describe(deletion, as: "deleted it again")); to restore it, "
          + "run 'keelson undo --revision \(deletion.revision)'")
    }
    var target = undo.target
    if let last = target, let deletion = undo.deletion {
      guard let restored = try restoredObject(last, undo, deletion) else { return }
      target = restored
    } else if let updated = target {
      target = withCurrentOwners(updated, undo)
    }
    if target != nil { try readiness.checkReadiness(key, undo.live) }
    switch (undo.live, target) {
    case (nil, nil): return
    case (let live?, let target?):
      if FieldChange.desiredStateChanges(from: live.json, to: target).isEmpty { return }
    case (.some, nil): break
    case (nil, .some):
      let advice =
        key.kind == .persistentVolumeClaim ? " (if a pod uses it, scale its workload to 0)" : ""
      if view[key] != nil { plan.terminating.append(title + advice) }
      let rollout = try WorkloadRevisionRestorer(of: key, at: selection.revisionBefore(key), reader)
      writes += rollout.writes
      if let problem = rollout.problem { plan.problems.append("\(title): \(problem)") }
    }
    plan.conflicts += undo.conflicts.map { "\(title): \($0)" }
    writes.append(
      PlannedWrite(key: key, live: undo.live, target: target, managedFields: undo.managedFields))
  }

  /// Throws instead of returning false if the undo covers only Secrets. The result must not depend
  /// on any value, because "nothing to undo" would confirm a guess that the user has written.
  private func mayRestoreValues(_ undo: RevertedObjectState) throws -> Bool {
    guard undo.target != nil, let first = selection.firstEntries[undo.key] else { return true }
    let oldest = reader.versionReplaced(by: first) ?? first
    if reader.mayReadEarlierValues(of: undo.key, from: oldest.revision) { return true }
    guard reader.kind != .secret else { throw reader.earlierValuesForbidden(of: undo.key) }
    return false
  }

  /// Returns the writes that the API allows for a change, and reports the others as problems.
  private mutating func allowedWrites(for change: PlannedWrite) -> [PlannedWrite] {
    var allowed: [PlannedWrite] = []
    for write in change.splitBySubresource {
      guard let error = write.podUpdateError(in: view, at: reader.now) else {
        allowed.append(write)
        continue
      }
      let reason = error.description.split(byte: "\n").first ?? ""
      plan.problems.append(
        "\(reader.displayName(of: write.key)): to revert this change, delete the pod and create "
          + "it again (\(reason))")
    }
    return allowed
  }

  /// Returns the object to write instead of a deleted one, or nil if there is none.
  private mutating func restoredObject(
    _ last: JSONObject, _ undo: RevertedObjectState, _ deletion: HistoryIndex.VersionEntry
  ) throws -> JSONObject? {
    let title = reader.displayName(of: undo.key)
    let restoration = try DeletedObjectRecreation(
      of: last, at: undo.key, deletion: deletion, selection, reader)
    guard let live = undo.live else {
      plan.notes += restoration.notes.map { "\(title): \($0)" }
      plan.problems += restoration.problems.map { "\(title): \($0)" }
      if let volume = restoration.retainedVolume { reserveVolume(volume, for: title) }
      return restoration.object
    }
    guard var object = restoration.object else { return nil }
    guard ![.job, .pod, .persistentVolumeClaim].contains(undo.key.kind) else {
      plan.problems.append(
        "\(title): a new object has its name; scale down any workload that "
          + "uses or creates it, delete it, and then run "
          + "'keelson undo --revision \(deletion.revision)'")
      return nil
    }
    for field in ["clusterIP", "clusterIPs"] where undo.key.kind == .service {
      object.editMember("spec") { $0[field] = live.json["spec"]?[field] }
    }
    return object
  }

  /// Reserves a retained volume for its restored claim. A released volume refers to the UID of its
  /// deleted claim, which prevents the new claim from binding.
  private mutating func reserveVolume(_ stored: StoredObject, for claim: String) {
    let key = ObjectKey(.persistentVolume, name: stored.meta.name)
    let mayUpdate = ["get", "update"].allSatisfy {
      reader.request.allows(AccessAttributes($0, key.kind, in: nil, name: key.name))
    }
    guard mayUpdate else {
      return plan.problems.append(
        "\(claim): it stays Pending until an administrator removes spec.claimRef.uid from the "
          + "PersistentVolume \(key.name)")
    }
    var volume = CoreV1.PersistentVolume(stored)
    volume.spec.claimRef?.uid = ""
    reservations[key] = PlannedWrite(key: key, live: stored, target: volume.json)
  }

  /// Returns the object with references to the owners that were restored after it, and with current
  /// UIDs in the references that the undo adds. The garbage collector would delete an object that
  /// refers to an owner's old UID.
  private func withCurrentOwners(_ target: JSONObject, _ undo: RevertedObjectState) -> JSONObject {
    var object = AnyKind.Object(target)
    let desired = object.metadata.ownerReferences
    var present = Set(undo.live?.meta.owners.map(\.uid) ?? [])
    // An object whose owner was deleted survives only because of its deletion protection.
    let protection = DeletionProtection.annotation
    if object.metadata.annotations[protection] != undo.live?.meta.annotations[protection] {
      present = present.filter { view.object(uid: $0)?.meta.isBeingDeleted == false }
    }
    var owners = desired.filter { present.contains($0.uid) }
    let added = desired.filter { !present.contains($0.uid) } + undo.formerOwners
    for owner in DeletedObjectRecreation.currentOwnerReferences(added, of: undo.key, in: view)
    where !owners.contains(where: { $0.uid == owner.uid }) {
      owners.append(owner)
    }
    if owners != desired { object.metadata.ownerReferences = owners }
    return object.json
  }
}
