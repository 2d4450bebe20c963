import APIServerCore
import Base
import EtcdAPI
import JSON
import Objects
import ReconcilerKit
import Registry

/// The writes that are still needed to revert the selected changes.
///
/// Like a reconciler's plan, it follows from the current state. The client sends the writes and
/// asks again until none are left, so an interrupted undo continues where it stopped.
struct UndoPlan {
  private let reader: HistoryReader
  private let selection: UndoSelection
  private var steps: [UndoStep] = []
  /// Later changes that the steps overwrite.
  private var conflicts: [String] = []
  private var notes: [String]
  /// Messages about objects and data that cannot be restored.
  private var problems: [String]
  /// The objects whose deletion must finish before they can be created again.
  private var terminating: [String] = []
  /// The paths of the claims that are to get the data of a deleted volume.
  private var recovering: [String] = []

  init(_ reader: HistoryReader) throws {
    self.reader = reader
    selection = try UndoSelection(reader)
    (notes, problems) = (selection.notes, selection.problems)
    var seen: Set<Int32> = []
    for entry in selection.entries.values.sorted(by: { $0.position < $1.position }) {
      guard seen.insert(entry.object).inserted, let key = reader.key(of: entry) else { continue }
      if key.containers.contains(where: isDeletedByThisUndo) { continue }
      try add(ObjectUndo(key, from: entry.revision, selection, reader))
    }
    steps.sort { $0.order < $1.order }
  }

  var json: JSONValue {
    [
      "id": .number(selection.tag.id), "tag": .string(selection.tag.text),
      "until": .number(selection.until), "steps": .array(steps.map { $0.json(reader) }),
      "conflicts": .strings(conflicts), "notes": .strings(notes), "problems": .strings(problems),
      "terminating": .strings(terminating), "recovering": .strings(recovering),
    ]
  }

  private var view: ClusterView { reader.request.view }

  private func isDeletedByThisUndo(_ key: ObjectKey) -> Bool {
    reader.index.versions(from: reader.entry(of: key, at: reader.request.revision))
      .prefix { !$0.operation.leavesActive }.contains {
        selection.isOwn($0) && !selection.contains($0)
      }
  }

  private mutating func add(_ undo: ObjectUndo) throws {
    let (key, title) = (undo.key, reader.title(of: undo.key))
    guard !undo.isVersionMissing else {
      return problems.append("\(title): the history does not have its earlier version")
    }
    // The view keeps the last version that it could read.
    if let last = reader.entry(of: key, at: reader.request.revision), last.operation.leavesActive,
      !last.isObserved, last.revision > view[key]?.modRevision ?? 0
    {
      return problems.append(
        "\(title): its stored value is unreadable; remove it with 'keelson delete', and undo that")
    }
    var step = UndoStep(key: key, live: undo.live, target: undo.target)
    if let target = undo.target, let deletion = undo.deletion {
      guard let restored = try restore(target, undo, deletion) else { return }
      step = UndoStep(key: key, live: undo.live, target: restored)
    } else if let target = undo.target {
      step = UndoStep(key: key, live: undo.live, target: addingFormerOwners(to: target, undo))
    }
    conflicts += undo.conflicts.map { "\(title): \($0)" }
    switch (step.live, step.target) {
    case (nil, nil): return
    case (let live?, let target?):
      if key.kind == .persistentVolumeClaim, live.meta.annotations[VolumeRecovery.annotation] != nil
      {
        recovering.append("/api/v1/namespaces/\(key.namespace)/persistentvolumeclaims/\(key.name)")
      }
      if FieldChange.declared(from: live.json, to: target).isEmpty { return }
    case (let live?, nil): checkContents(of: key, live)
    case (nil, .some):
      let advice =
        key.kind == .persistentVolumeClaim ? " (if a pod uses it, scale its workload to 0)" : ""
      if view[key] != nil { terminating.append(title + advice) }
    }
    step.managedFields = undo.managedFields
    steps.append(step)
  }

  /// Returns the object to write instead of a deleted one, or nil if there is none.
  private mutating func restore(
    _ last: JSONObject, _ undo: ObjectUndo, _ deletion: HistoryIndex.Entry
  )
    throws -> JSONObject?
  {
    let title = reader.title(of: undo.key)
    let restoration = try Restoration(of: last, at: undo.key, deletion: deletion, reader)
    guard let live = undo.live else {
      notes += restoration.notes.map { "\(title): \($0)" }
      problems += restoration.problems.map { "\(title): \($0)" }
      if let volume = restoration.retainedVolume { reserve(volume, for: title) }
      return restoration.object
    }
    guard var object = restoration.object else { return nil }
    guard ![.job, .pod, .persistentVolumeClaim].contains(undo.key.kind) else {
      problems.append(
        "\(title): a new object has its name; scale down any workload that "
          + "uses or creates it, delete it, and then run "
          + "'keelson undo --revision \(deletion.revision)'")
      return nil
    }
    for field in ["clusterIP", "clusterIPs"] where undo.key.kind == .service {
      object.edit("spec") { $0[field] = live.json["spec"]?[field] }
    }
    return object
  }

  /// A released volume names the UID of its deleted claim, which keeps the new one from binding.
  private mutating func reserve(_ stored: StoredObject, for claim: String) {
    let key = ObjectKey(.persistentVolume, name: stored.meta.name)
    guard
      ["get", "update"].allSatisfy({
        reader.request.allows(AccessAttributes($0, key.kind, in: nil, name: key.name))
      })
    else {
      return problems.append(
        "\(claim): it stays Pending until an administrator removes spec.claimRef.uid from the "
          + "PersistentVolume \(key.name)")
    }
    var volume = CoreV1.PersistentVolume(stored)
    volume.spec.claimRef?.json["uid"] = nil
    steps.append(UndoStep(key: key, live: stored, target: volume.json))
  }

  /// Secrets and claims are restored before their owners, which would otherwise create new ones.
  private func addingFormerOwners(to target: JSONObject, _ undo: ObjectUndo) -> JSONObject {
    let present = Set(ObjectMeta(of: target).owners.map(\.uid))
    let missing = Restoration.existing(undo.formerOwners, of: undo.key, in: view)
      .filter { !present.contains($0.uid) }
    var object = AnyKind.Object(target)
    if !missing.isEmpty { object.metadata.ownerReferences += missing }
    return object.json
  }

  /// Deleting an object also deletes what others have created in it, or made its dependents.
  private mutating func checkContents(of key: ObjectKey, _ live: StoredObject) {
    let contents = DeletionProtection.contents(of: key, in: view).flatMap {
      view.objects($0, in: $1)
    }
    for object in contents + view.dependents(of: live.meta.uid) {
      // A controller can create its objects again, but not the data in a claim.
      guard object.meta.controller == nil || object.objectKey?.kind == .persistentVolumeClaim else {
        continue
      }
      let versions = reader.index.versions(from: reader.index.entry(of: object.keyBytes))
      guard
        let creation = versions.first(where: { $0.revision == object.createRevision })
          ?? Array(versions).last,
        !selection.contains(creation)
      else { continue }
      let name =
        (reader.mayRead(creation) ? object.objectKey.map(reader.reference) : nil)
        ?? "another object"
      let message = "\(reader.title(of: key)): deleting it also deletes \(name)"
      guard reader.index.origin(of: creation).isController else { return conflicts.append(message) }
      if object.objectKey?.kind == .persistentVolumeClaim { notes.append(message) }
    }
  }

}
