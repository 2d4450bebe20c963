import APIServerCore
import Base
import EtcdAPI
import JSON
import Objects
import ReconcilerKit

/// The state that one object would have without the selected changes.
struct RevertedObjectState {
  typealias Entry = HistoryIndex.VersionEntry

  let key: ObjectKey
  /// The object as it is now; nil if it does not exist or is being deleted.
  let live: StoredObject?
  /// The desired state, or nil if the object should not exist.
  private(set) var target: JSONObject?
  /// The stored version before the first selected change, if there was one.
  private var original: JSONObject?
  /// The deletion that the undo reverts. `target` is the version before it.
  private(set) var deletion: Entry?
  /// The owners that the object had, if an earlier undo has restored it.
  private(set) var formerOwners: [MetaV1.OwnerReference] = []
  /// A later, unselected deletion of an object that an undo had restored.
  private(set) var repeatedDeletion: Entry?
  /// Descriptions of the unselected changes that the undo would overwrite.
  private(set) var conflicts: [String] = []
  private(set) var isVersionMissing = false
  private let reader: HistoryReader
  private var reverter = FieldChangeReverter()
  /// The unselected changes that have been visited so far, newest first.
  private var others: [Entry] = []

  /// `first` is the revision of the object's first selected change.
  init(_ key: ObjectKey, from first: Int64, _ selection: ChangesToUndo, _ reader: HistoryReader)
    throws
  {
    (self.key, self.reader) = (key, reader)
    live = reader.request.view[key].flatMap { $0.meta.isBeingDeleted ? nil : $0 }
    target = live?.json
    let entries = reader.index.versions(from: reader.entry(of: key, at: reader.request.revision))
      .prefix { $0.revision >= first }.filter(reader.isUndoable)
    var rest = entries[...]
    while let entry = rest.popFirst() {
      if entry.operation == .create, selection.isMadeByThisUndo(entry) {
        // Skip the unselected changes in between, which may belong to other objects with the same
        // name.
        rest = rest.drop { !selection.includesChange($0) }
      }
      if entry.operation == .create, reader.undoClientName(of: entry) != nil,
        let deletion = rest.first,
        selection.includesChange(deletion), !deletion.operation.leavesActive
      {
        // This deletion has been undone already.
        rest.removeFirst()
        if target == nil { repeatedDeletion = others.first { !$0.operation.leavesActive } }
        formerOwners =
          try reader.versionReplaced(by: deletion).map {
            AnyKind.Object(try reader.storedObject($0)).metadata.ownerReferences
          }
          ?? []
        // An object that this undo created already has the earlier changes reverted.
        if selection.isMadeByThisUndo(entry) { break }
      } else if selection.includesChange(entry) {
        try revert(entry)
      } else {
        others.append(entry)
      }
    }
    try findOverwrittenFields()
    if live == nil, target == nil { conflicts = [] }
  }

  /// The field managers from before the selected changes, plus the server-side apply managers that
  /// others have added since. Nil for an object that does not use server-side apply, because only
  /// server-side apply reports conflicts.
  var managedFields: JSONValue? {
    let former = original.map(AnyKind.Object.init)?.metadata.managedFields ?? []
    guard former.contains(where: { $0.operation == "Apply" }) else { return .none }
    let current =
      lastByOtherUser == nil ? [] : live.map(AnyKind.Object.init)?.metadata.managedFields ?? []
    let names = Set(former.map { ByteComparedString($0.manager) })
    let added = current.filter {
      $0.operation == "Apply" && !names.contains(ByteComparedString($0.manager))
    }
    return .array((former + added).map(\.value))
  }

  private var lastByOtherUser: Entry? {
    others.first {
      !reader.index.origin(of: $0).isController && reader.undoClientName(of: $0) == nil
    }
  }

  private mutating func revert(_ entry: Entry) throws {
    let byUser = lastByOtherUser
    repeatedDeletion = nil
    guard entry.operation != .create else {
      if target != nil, let byUser { recordConflict("changed it", byUser) }
      return (target, original, deletion) = (nil, nil, nil)
    }
    guard let before = try readableVersion(before: entry) else {
      return isVersionMissing = true
    }
    (original, isVersionMissing) = (before, false)
    guard entry.operation == .update, let current = target else {
      if entry.operation == .update,
        let deleted = others.last(where: { !$0.operation.leavesActive })
      {
        recordConflict("deleted it", deleted)
        // Use the last version before the deletion, because it shows whether a Job has finished and
        // which volume a claim had.
        target = try reader.versionReplaced(by: deleted).map(reader.storedObject)
        deletion = deleted
        return target == nil ? () : try revert(entry)
      }
      if target != nil, let byUser { recordConflict("created or changed it again", byUser) }
      return (target, deletion) = (before, entry)
    }
    target = reverter.revert(
      current, from: try reader.desiredStateFields(entry),
      to: HistoryContentFilter.desiredStateFields(before))
  }

  /// Returns the previous version, skipping values that a direct write to the store has made
  /// unreadable.
  private func readableVersion(before entry: Entry) throws -> JSONObject? {
    for version in sequence(first: entry, next: reader.versionReplaced).dropFirst() {
      let object = try reader.storedObject(version)
      if AnyKind.Object(object).metadata.name.hasSameBytes(of: key.name) { return object }
    }
    return nil
  }

  /// Reports a conflict if the undo overwrites a later change. A field whose final value equals its
  /// current value is not a conflict, regardless of intermediate values.
  private mutating func findOverwrittenFields() throws {
    guard let live, let target, !reverter.overwritten.isEmpty, let last = others.first else {
      return
    }
    let changed = FieldChange.desiredStateChanges(from: live.json, to: target).map(\.path)
    guard let path = changed.first(where: reverter.hasOverwritten) else { return }
    let author = try others.first { entry in
      let before = try reader.versionReplaced(by: entry).map(reader.desiredStateFields)
      return FieldChange.allChanges(from: before, to: try reader.desiredStateFields(entry)).contains
      {
        $0.path == path
      }
    }
    recordConflict("changed \(path)", author ?? last)
  }

  private mutating func recordConflict(_ action: String, _ entry: Entry) {
    conflicts.append(reader.describe(entry, as: action))
  }
}

extension HistoryReader {
  /// Returns a clause such as `alice changed it at TIME (revision 7)`.
  func describe(_ entry: Entry, as action: String) -> String {
    let origin = index.origin(of: entry)
    let author = origin.isController ? origin.client : origin.user
    return "\(author.isEmpty ? "an unknown user" : author.text) \(action) at \(entry.time.rfc3339) "
      + "(revision \(entry.revision))"
  }
}
