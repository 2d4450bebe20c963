import APIServerCore
import Base
import EtcdAPI
import Objects
import ReconcilerKit
import Registry

/// The changes that an undo reverts: those that the request names, and the deletions they caused.
struct ChangesToUndo {
  typealias Entry = HistoryIndex.VersionEntry

  private var entries: [Int32: Entry] = [:]
  private(set) var firstEntries: [ObjectKey: Entry] = [:]
  private var firstRevision = Int64.max
  private var deletedUIDs: Set<String> = []
  private(set) var clientName: UndoClientName
  /// Later changes are not selected, so that the undo does not select its own writes.
  let until: Int64
  private(set) var notes: [String] = []
  /// Messages about requested changes that cannot be undone.
  private(set) var problems: [String] = []
  private let reader: HistoryReader

  private static let resumableMilliseconds: Int64 = 86_400_000
  /// Changes by one user within this time probably come from one command.
  private static let commandMilliseconds: Int64 = 60_000

  init(_ reader: HistoryReader) throws {
    self.reader = reader
    let request = reader.request
    let parameters = ["resource", "namespace", "name", "user", "since", "revision", "id"]
      .map { request[$0] ?? "" }
    let command = CRC32C.checksum(Bytes((parameters + [request.user]).joined(separator: "\n")))
    until = try reader.revisionParameter("until") ?? request.revision
    let id = CRC32C.checksum(Bytes("\(command) \(until) \(reader.now.milliseconds)"))
    clientName = UndoClientName(
      id: Int64(id), since: try reader.revisionParameter("since") ?? 0, command: Int64(command))
    if let running = request["tag"].flatMap({ UndoClientName.parse(Bytes($0)) }) {
      clientName = running
    } else if let interrupted = interruptedUndoClientName() {
      clientName = interrupted
      notes.append("this continues undo \(clientName.id), which did not finish")
    }
    for entry in try requestedChanges() { selectChange(entry) }
    if entries.isEmpty, request["since"] != nil {
      notes.append(
        "no change by \(request["user"] ?? "a user") matches; check with 'keelson history'")
    }
    try selectCascadingDeletions()
    reportEarlierDeletions()
  }

  func includesChange(_ entry: Entry) -> Bool { entries[entry.position] != nil }

  func isMadeByThisUndo(_ entry: Entry) -> Bool {
    reader.undoClientName(of: entry)?.command == clientName.command
  }

  /// Returns the revision before the first selected change of an object, or before the deletion of
  /// its namespace or CRD. The latter matters because a namespace's pods are deleted first.
  func revisionBefore(_ key: ObjectKey) -> Int64 {
    guard let first = firstEntries[key]?.revision else { return until }
    let deletions = key.containers.compactMap { selectedDeletion(of: $0, at: first)?.revision }
    return (deletions.min() ?? first) - 1
  }

  /// Returns two versions of an object: the one before all selected changes, and the one at
  /// `revisionBefore(key)`.
  func versionsBefore(_ key: ObjectKey) -> [Entry] {
    [firstRevision - 1, revisionBefore(key)].compactMap { reader.entry(of: key, at: $0) }.filter(
      \.operation.leavesActive)
  }

  /// The objects that the garbage collector has yet to delete because of a selected deletion.
  var remainingDependents: [ObjectKey] {
    let view = reader.request.view
    return deletedUIDs.sorted().flatMap(view.dependents).filter { object in
      !object.meta.isBeingDeleted && !DeletionProtection.isProtected(object)
        && object.meta.owners.allSatisfy {
          deletedUIDs.contains($0.uid) && view.object(uid: $0.uid) == nil
        }
    }
    .compactMap(\.objectKey).filter {
      $0.kind == .controllerRevision || reader.entry(of: $0, at: reader.request.revision) != nil
    }
  }

  private var index: HistoryIndex { reader.index }

  private func interruptedUndoClientName() -> UndoClientName? {
    let oldest = reader.now.milliseconds - Self.resumableMilliseconds
    for entry in index.entries.reversed() {
      guard entry.time.milliseconds > oldest else { break }
      guard let found = reader.undoClientName(of: entry), found.command == clientName.command,
        index.origin(of: entry).user == Bytes(reader.request.user)
      else { continue }
      return found.isUnfinished ? found : nil
    }
    return nil
  }

  private mutating func requestedChanges() throws -> [Entry] {
    let reader = reader
    if reader.named != nil { _ = try reader.requireRequestedObject() }
    if let id = try reader.integerParameter("id") {
      let found = index.entries(after: 0, through: until).filter {
        reader.undoClientName(of: $0)?.id == id
      }
      return try requireMatchingChanges("undo with the ID \(id)", among: found[...])
    }
    if let revision = try reader.integerParameter("revision") {
      let found = index.entries(after: revision - 1, through: revision)
      return try requireMatchingChanges("matching change at revision \(revision)", among: found)
    }
    guard reader.request["since"] != nil else { return try lastChange() }
    if reader.request["since"].flatMap({ Int64($0) }) != nil {
      notes.append(
        "--since \(clientName.since) is a revision; a duration needs a unit, such as m or h")
    }
    problems += reader.gaps(after: clientName.since, through: until).map {
      "changes in a gap of the history cannot be undone: \($0.message)"
    }
    let entireNamespace = reader.named?.kind == .namespace ? reader.named?.name : nil
    return index.entries(after: clientName.since, through: until).filter {
      !$0.isObserved && isByRequestedUser($0)
        && (reader.isSelected($0)
          || entireNamespace != nil && reader.key(of: $0)?.scope == entireNamespace)
    }
  }

  private func requireMatchingChanges(_ description: String, among candidates: ArraySlice<Entry>)
    throws -> [Entry]
  {
    let found = candidates.filter { reader.isSelected($0) && reader.mayRead($0) }
    guard found.isEmpty else { return found }
    throw APIStatus(404, "NotFound", "the history has no \(description)")
  }

  /// Returns the last change of the named object. A creation by an undo is skipped, so that
  /// repeating a command does not delete what it restored.
  private mutating func lastChange() throws -> [Entry] {
    let (key, last) = try reader.requireRequestedObject()
    var hasSkipped = false
    for entry in index.versions(from: last)
    where entry.revision <= until && reader.isUndoable(entry) {
      // An object that a controller deleted, for example with its namespace, is restored too.
      let isDeleted = !entry.operation.leavesActive && reader.request["user"] == nil
      guard isByRequestedUser(entry) || isDeleted else { continue }
      if entry.operation == .create, let id = reader.undoClientName(of: entry)?.id {
        notes.append(
          "undo \(id) restored \(reader.displayName(of: key)); to revert it, use --id \(id)")
      } else if try isOperatorMetadataChange(entry) {
        if !hasSkipped {
          notes.append("not reverted: " + reader.describe(entry, as: "changed only metadata"))
        }
        hasSkipped = true
      } else if entry.operation == .create {
        return changesForCreation(entry, of: key)
      } else {
        notes.append(
          reader.describe(entry, as: entry.operation == .update ? "changed it" : "deleted it"))
        return [entry]
      }
    }
    notes.append("the history has no change of \(reader.displayName(of: key)) by a user")
    return []
  }

  /// Whether another service account changed only metadata, as operators do in response to the
  /// change that the user wants to undo.
  private func isOperatorMetadataChange(_ entry: Entry) throws -> Bool {
    guard entry.operation == .update, reader.request["user"] == nil, isByOperator(entry),
      reader.undoClientName(of: entry) == nil, let previous = reader.versionReplaced(by: entry)
    else { return false }
    return try reader.desiredStateFields(entry).without("metadata")
      == reader.desiredStateFields(previous).without("metadata")
  }

  private func isByOperator(_ entry: Entry) -> Bool {
    let user = index.origin(of: entry).apiUser
    return user.hasPrefix("system:") && user != Bytes(reader.request.user)
  }

  /// Returns what to revert if the last change of the named object is its creation.
  private mutating func changesForCreation(_ entry: Entry, of key: ObjectKey) -> [Entry] {
    let deletion = index.versions(from: index.previousVersion(entry)).first(
      where: reader.isUndoable)
    var message = reader.describe(entry, as: "created it")
    if let deletion, reader.mayRead(deletion) {
      // `kubectl replace --force` is one change, although it deletes and creates the object.
      if isSameCommand(deletion, entry) { return [entry, deletion] }
      message +=
        ", after \(reader.describe(deletion, as: "deleted it")); to restore what was deleted, "
        + "run 'keelson undo --revision \(deletion.revision)'"
    } else if ![.namespace, .persistentVolume, .persistentVolumeClaim].contains(key.kind) {
      notes.append(message)
      return [entry]
    }
    problems.append(
      "\(reader.displayName(of: key)): an undo by name does not delete it; \(message)")
    return []
  }

  private func isSameCommand(_ first: Entry, _ second: Entry) -> Bool {
    index.origin(of: first).user == index.origin(of: second).user
      && second.time.milliseconds - first.time.milliseconds < Self.commandMilliseconds
  }

  /// Adds a note about objects that the user deleted just before their namespace, as `kubectl
  /// delete -f` can do.
  private mutating func reportEarlierDeletions() {
    guard let key = reader.named, key.kind == .namespace, let deletion = firstEntries[key],
      !deletion.operation.leavesActive
    else { return }
    let earlier = index.entries(after: 0, through: deletion.revision - 1).reversed()
      .prefix { deletion.time.milliseconds - $0.time.milliseconds < Self.commandMilliseconds }
      .filter { entry in
        guard !entry.operation.leavesActive, isSameCommand(entry, deletion),
          reader.isUndoable(entry),
          reader.mayRead(entry), let other = reader.key(of: entry)
        else { return false }
        return other.namespace == key.name && firstEntries[other] == nil
          && reader.request.view[other] == nil
      }
    guard let first = earlier.last else { return }
    let names =
      earlier.prefix(5).compactMap(reader.key).map(reader.kubectlName)
      + (earlier.count > 5 ? ["..."] : [])
    notes.append(
      "the same user deleted \(names.joined(separator: ", ")) just before; to restore everything, "
        + "run 'keelson undo -n \(key.name) --since \(first.revision - 1)'")
  }

  private func isByRequestedUser(_ entry: Entry) -> Bool {
    let origin = index.origin(of: entry)
    return !origin.isController && reader.request["user"].map { Bytes($0) == origin.user } ?? true
  }

  private mutating func selectChange(_ entry: Entry) {
    guard reader.isUndoable(entry) else { return }
    if reader.mayRead(entry), let key = reader.key(of: entry) {
      if entry.position < firstEntries[key]?.position ?? .max { firstEntries[key] = entry }
      firstRevision = min(firstRevision, entry.revision)
      return entries[entry.position] = entry
    }
    let note = "objects that you are not allowed to list are left out"
    if !notes.contains(note) { notes.append(note) }
  }

  /// Selects the deletions caused by deleting a namespace, a CRD or an owner, regardless of their
  /// author, and by scaling down a StatefulSet.
  private mutating func selectCascadingDeletions() throws {
    let deletions = entries.values.filter {
      !$0.operation.leavesActive || reader.key(of: $0)?.kind == .statefulSet
    }
    guard let first = deletions.map(\.revision).min() else { return }
    let collector = WriteOrigin.clientName(ofController: "garbage-collector")
    // For each operator and namespace, the revision of the operator's last write to a selected
    // custom object that is being deleted. Its earlier deletions there count as cleanup.
    var finalizations: [[Bytes]: Int64] = [:]
    // After this time, only deletions by the garbage collector are checked for a deleted owner.
    var cleanupEnd = Int64.min
    for entry in index.entries(after: first - 1, through: reader.request.revision)
    where !entry.operation.leavesActive && reader.isUndoable(entry) {
      guard let key = reader.key(of: entry) else { continue }
      let origin = index.origin(of: entry)
      if key.containers.contains(where: { selectedDeletion(of: $0, at: entry.revision) != nil })
        || finalizations[[origin.user, Bytes(key.namespace)]] ?? 0 > entry.revision
      {
        selectChange(entry)
      }
      guard
        includesChange(entry) || origin.client == collector
          || entry.time.milliseconds <= cleanupEnd, let previous = reader.versionReplaced(by: entry)
      else { continue }
      let meta = ObjectMeta(of: try reader.storedObject(previous))
      if meta.owners.contains(where: { deletedUIDs.contains($0.uid) }) { selectChange(entry) }
      for pod in meta.owners where pod.kind == "Pod" && key.kind == .persistentVolumeClaim {
        if try wasRemovedByScaleDown(pod.name, in: key.namespace, by: entry.revision) {
          selectChange(entry)
        }
      }
      guard includesChange(entry) else { continue }
      deletedUIDs.insert(meta.uid)
      let later = index.versions(from: index.entry(of: index.key(of: entry))).prefix {
        $0.revision > entry.revision
      }
      for write in [entry] + later.reversed().prefix(while: { !$0.operation.leavesActive }) {
        cleanupEnd = max(cleanupEnd, write.time.milliseconds + Self.commandMilliseconds)
        guard key.kind.isCustom, isByOperator(write) else { continue }
        let author = [index.origin(of: write).user, Bytes(key.namespace)]
        finalizations[author] = max(finalizations[author] ?? 0, write.revision)
      }
    }
  }

  /// Whether the change that removed a pod's ordinal from its StatefulSet is selected.
  private func wasRemovedByScaleDown(_ pod: String, in namespace: String, by revision: Int64) throws
    -> Bool
  {
    guard let (name, digits) = pod.split(atLast: "-"), let ordinal = Int32(digits) else {
      return false
    }
    let key = ObjectKey(.statefulSet, namespace: namespace, name: String(name))
    func hasOrdinal(_ version: Entry?) throws -> Bool {
      let spec = try version.map(reader.storedObject).map(AppsV1.StatefulSet.init)?.spec
      let start = max(0, spec?.ordinals?.start ?? 0)
      return ordinal >= start && Int64(ordinal) - start < spec?.replicas ?? 0
    }
    let removal = try index.versions(from: reader.entry(of: key, at: revision)).first {
      try !hasOrdinal($0) && hasOrdinal(reader.versionReplaced(by: $0))
    }
    return removal.map(includesChange) ?? false
  }

  private func selectedDeletion(of key: ObjectKey, at revision: Int64) -> Entry? {
    index.versions(from: reader.entry(of: key, at: revision))
      .prefix { !$0.operation.leavesActive }.first(where: includesChange)
  }
}

extension HistoryReader {
  func undoClientName(of entry: Entry) -> UndoClientName? {
    UndoClientName.parse(index.origin(of: entry).client)
  }

  /// Whether an entry can be undone. For a deletion that takes several writes, only the first can
  /// be undone. The deletion of a managed pod cannot be undone, because its controller replaces the
  /// pod.
  func isUndoable(_ entry: Entry) -> Bool {
    guard isChange(entry), let key = key(of: entry) else { return false }
    return entry.operation.leavesActive
      || index.previousVersion(entry)?.operation.leavesActive ?? (key.kind != .pod)
  }
}

extension ObjectKey {
  /// The namespace and the CRD whose deletion also deletes the object.
  var containers: [ObjectKey] {
    (namespace.isEmpty ? [] : [ObjectKey(.namespace, name: namespace)])
      + (kind.isCustom
        ? [ObjectKey(.customResourceDefinition, name: "\(kind.plural).\(kind.group)")] : [])
  }
}
