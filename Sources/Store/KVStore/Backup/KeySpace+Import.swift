import Base
import EtcdAPI

/// Imports the history of another store with its original revisions, so that its clients can
/// continue with this store.
///
/// Each request has changes in revision order and the number of changes before it. A repeated
/// request therefore has no effect, and a write by any other client is detected. The leases of
/// imported keys do not expire until the final requests set their TTLs.
extension KeySpace {
  /// The expiry of an imported lease until the import sets its TTL.
  private static let never = UInt64.max
  private static let revisionMax: Int64 = 1 << 61

  /// The total number of key changes ever applied.
  private var changeCount: Int64 { Int64(log.nextOrdinal - 1) }

  mutating func applyImport(_ command: KVCommand, _ writer: inout ResponseWriter) throws(KVError) {
    let request: ImportRequest = try RequestValidator.decode(command.body)
    try authorize(.administrator, command.identity)
    try rejectIfCorruptAlarm()
    try rejectIfNoSpaceAlarm()
    guard request.copiedRevision < Self.revisionMax else { throw .importOutOfOrder }
    if !request.events.isEmpty, !hasApplied(request) {
      try validateImport(request)
      let user = writerName(command.identity)
      for event in request.events { appendImportedEvent(event, by: user) }
    }
    // Mark the revisions before the initial copy as compacted, because they were not imported.
    if request.copiedRevision > max(compacted, 0) {
      revision = max(revision, request.copiedRevision)
      compacted = request.copiedRevision
    }
    for lease in request.leases where lease.id != 0 {
      lessor.grantOrReplace(
        lease.id, seconds: lease.grantedTTL, expiry: leaseExpiryTime(after: lease.ttl))
    }
    if request.isLast { expireUnlistedImportedLeases() }
    writer.writeHeader(revision)
    writer.write(changeCount, field: 2)
  }

  private func hasApplied(_ request: ImportRequest) -> Bool {
    guard request.changesBefore == changeCount - Int64(request.events.count),
      let last = request.events.last?.kv, let record = log.record(log.nextOrdinal - 1)
    else { return false }
    // Ignore a compacted record, because some members may still have it and others not.
    return record.main >= compacted && record.main == last.modRevision && record.key == last.key
  }

  /// Rejects changes that would not validly extend the current history.
  private func validateImport(_ request: ImportRequest) throws(KVError) {
    guard request.changesBefore == changeCount else { throw .importOutOfOrder }
    // The first event may have the current revision, because a large revision can span several
    // requests.
    var minimumRevision = max(revision, 2)
    for event in request.events {
      guard let pair = event.kv, !pair.key.isEmpty else { throw .keyNotProvided }
      guard (minimumRevision..<max(minimumRevision, Self.revisionMax)).contains(pair.modRevision)
      else { throw .importOutOfOrder }
      minimumRevision = pair.modRevision
      let validRange = 1...pair.modRevision
      let isPut = validRange.contains(pair.createRevision) && validRange.contains(pair.version)
      guard isPut || event.type == .delete else { throw .importOutOfOrder }
    }
  }

  private mutating func appendImportedEvent(_ event: Event, by user: Bytes) {
    guard let pair = event.kv else { preconditionFailure("changes are checked before") }
    let isTombstone = event.type == .delete
    if let old = record(of: pair.key, at: revision) {
      lessor.detach(pair.key, from: old.knownFields.lease)
    }
    let last = log.record(log.nextOrdinal - 1)
    let sub = last.flatMap { $0.main == pair.modRevision ? $0.sub + 1 : nil } ?? 0
    appendImportedChange(pair, at: (pair.modRevision, sub, isTombstone), wall: wall, user: user)
    revision = pair.modRevision
    guard !isTombstone, pair.lease != 0 else { return }
    if !lessor.contains(pair.lease) { lessor.grant(pair.lease, seconds: 0, expiry: Self.never) }
    lessor.attach(pair.key, to: pair.lease)
  }

  /// Expires the imported leases whose TTLs the final requests did not set. Those leases have ended
  /// in the source store.
  private mutating func expireUnlistedImportedLeases() {
    for lease in lessor.records where lease.expiry == Self.never {
      lessor.grantOrReplace(lease.id, seconds: 0, expiry: clusterMilliseconds)
    }
  }
}
