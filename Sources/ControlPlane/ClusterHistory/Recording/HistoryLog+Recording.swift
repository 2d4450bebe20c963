import Base
import EtcdAPI
import JSON

/// Turns the store's events and lists into records.
extension HistoryLog {
  /// Records a watch event, unless it leaves the object's desired state unchanged.
  mutating func record(_ event: Event, now: WallTime) throws(HistoryError) {
    guard let stored = event.kv else { return }
    // Events from etcd, and stored revisions without a time, have neither time nor origin.
    let time = event.wallMilliseconds > 0 ? WallTime(milliseconds: event.wallMilliseconds) : now
    if let gap = manifest.gaps.last, gap.through == manifest.revision, time < gap.end {
      manifest.gaps[manifest.gaps.count - 1].end = time
    }
    manifest.time = time
    let change = HistoryRecord(
      operation: event.type == .delete ? .remove : stored.version == 1 ? .create : .update,
      revision: stored.modRevision, time: time, key: stored.key, origin: event.origin)
    try record(change, value: stored.value)
  }

  /// Records how one page of a list differs from the last known state.
  mutating func recordListPage(_ page: [KeyValue], at revision: Int64, now: WallTime)
    throws(HistoryError)
  {
    for stored in page {
      let change = HistoryRecord(
        operation: .update, isObserved: true, revision: revision, time: now, key: stored.key)
      try record(change, value: stored.value)
    }
  }

  /// Finishes a list that returned these keys: records all other objects as removed, and records
  /// the gap before the list.
  mutating func finishList(of keys: Set<Bytes>, at revision: Int64, now: WallTime)
    throws(HistoryError)
  {
    for key in index.objects.map(\.key) where !keys.contains(key) {
      let change = HistoryRecord(
        operation: .remove, isObserved: true, revision: revision, time: now, key: key)
      try record(change, value: Bytes())
    }
    var gap = HistoryGap(
      cause: isCorrupted ? .corrupted : .missed, after: manifest.revision, through: revision,
      start: manifest.time, end: now)
    if isCorrupted || manifest.revision == 1 {
      (gap.after, gap.start) = (0, WallTime(milliseconds: 0))
      manifest.setGaps(common: [])
    }
    manifest.gaps.append(gap)
    (manifest.revision, isCorrupted) = (revision, false)
  }

  private mutating func record(_ new: HistoryRecord, value: Bytes) throws(HistoryError) {
    var change = new
    let collection = HistoryContentFilter.collection(of: change.key)
    guard !HistoryContentFilter.unrecordedPlurals.contains(collection) else { return }
    let known = index.entry(of: change.key).flatMap { $0.operation == .remove ? nil : $0 }
    if known == nil,
      change.operation == .remove
        || HistoryContentFilter.isManaged(value, in: collection) && !change.isPodCreationByUser
    {
      if collection == HistoryContentFilter.pods { try recordDeletion(ofManagedPod: change, value) }
      return
    }
    guard change.operation != .remove else { return try append(change) }
    var digest: ObjectContentHashes?
    if change.operation == .update {
      let sections = ObjectTextSections(value)
      let text = ObjectContentHashes.Text(sections, in: collection)
      // Do not skip an undo's write that changes only the field managers, because a later undo
      // needs them.
      let isByUndo = UndoClientName.parse(WriteOrigin(decoding: change.origin).client) != nil
      if known.flatMap({ index[digestOf: $0] })?.text == text, !isByUndo { return }
      var hashes = ObjectContentHashes(text: text, sections, in: collection)
      if let known {
        let before = try self.hashes(of: known, toCompareWith: text, in: collection)
        hashes.desiredState =
          before.text.desiredState == text.desiredState
          ? before.desiredState : ObjectContentHashes.desiredStateHash(of: sections)
        if before.desiredState == hashes.desiredState, before.isFinished == hashes.isFinished {
          guard known.operation.leavesActive,
            isByUndo || before.recordedStatus != hashes.recordedStatus
          else { return index[digestOf: known] = hashes }
          (change.isObserved, change.origin) = (true, HistoryRecord.statusOrigin.encoded)
        }
      }
      if hashes.isBeingDeleted { change.operation = .terminate }
      digest = hashes
    }
    change.body = key.seal(value, context: change.key)
    try append(change, digest: digest)
  }

  /// Returns the hashes of an object's last version. They include `desiredState` if its text
  /// differs from that of the new version.
  private func hashes(
    of known: Entry, toCompareWith new: ObjectContentHashes.Text, in collection: Bytes
  ) throws(HistoryError) -> ObjectContentHashes {
    let cached = index[digestOf: known]
    if let cached, cached.desiredState != nil || cached.text.desiredState == new.desiredState {
      return cached
    }
    let sections = ObjectTextSections(try readValue(known))
    var hashes =
      cached ?? ObjectContentHashes(text: .init(sections, in: collection), sections, in: collection)
    if hashes.text.desiredState != new.desiredState {
      hashes.desiredState = ObjectContentHashes.desiredStateHash(of: sections)
    }
    return hashes
  }

  /// Records who deleted a managed pod, although such pods otherwise have no history.
  private mutating func recordDeletion(ofManagedPod new: HistoryRecord, _ value: Bytes)
    throws(HistoryError)
  {
    guard !new.origin.isEmpty, !WriteOrigin(decoding: new.origin).isController,
      new.operation == .remove || value.contains(#""deletionTimestamp":"#)
    else { return }
    var change = new
    change.operation = .remove
    try append(change)
  }
}

extension HistoryRecord {
  /// Whether a user rather than a controller created a pod. It is recorded whatever its owner.
  fileprivate var isPodCreationByUser: Bool {
    guard operation == .create,
      HistoryContentFilter.collection(of: key) == HistoryContentFilter.pods
    else {
      return false
    }
    let author = WriteOrigin(decoding: origin)
    return !author.apiUser.isEmpty || author.client == "keelson"
  }
}
