import Base
import EtcdAPI
import JSON

/// Turns the store's events and lists into records.
extension HistoryLog {
  /// Records a watch event, unless it leaves the object's desired state unchanged.
  mutating func record(_ event: Event, now: WallTime) throws(HistoryError) {
    guard let stored = event.kv else { return }
    // etcd and earlier releases of the store send neither the time nor the origin.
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
      let text = ObjectContentHashes.contentHash(of: value, in: collection)
      let cached = known.flatMap { index[digestOf: $0] }
      // Do not skip an undo's write that changes only the field managers, because a later undo
      // needs them.
      let isByUndo = UndoClientName.parse(WriteOrigin(decoding: change.origin).client) != nil
      if cached?.text == text, !isByUndo { return }
      let object = HistoryContentFilter.object(in: value)
      digest = ObjectContentHashes(text: text, object, in: collection)
      if let known {
        let before =
          if let cached { cached } else {
            ObjectContentHashes(
              text: 0, HistoryContentFilter.object(in: try self.readValue(known)), in: collection)
          }
        if before.content == digest?.content {
          guard known.operation.leavesActive,
            isByUndo || before.recordedStatus != digest?.recordedStatus
          else { return index[digestOf: known] = digest }
          (change.isObserved, change.origin) = (true, HistoryRecord.statusOrigin.encoded)
        }
      }
      if object["metadata"]?["deletionTimestamp"]?.string != nil { change.operation = .terminate }
    }
    change.body = key.seal(value, context: change.key)
    try append(change, digest: digest)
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
