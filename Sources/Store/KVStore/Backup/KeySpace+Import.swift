import Base
import EtcdAPI

/// Takes the history of another store under that store's own revisions, so that clients which have
/// used the other one can go on here.
///
/// A request brings changes in the order of their revisions, and names how many came before it. So
/// one that is repeated does nothing, and any other client's write is noticed. The leases of these
/// keys are held: they do not end until the last request gives each its time.
extension KeySpace {
  /// The expiry of a lease that is held.
  private static let never = UInt64.max
  /// Revisions below this one have room to count on.
  private static let revisionMax: Int64 = 1 << 61

  /// How many changes of keys there have ever been.
  private var changeCount: Int64 { Int64(log.nextOrdinal - 1) }

  mutating func applyImport(_ command: KVCommand, _ writer: inout ResponseWriter) throws(KVError) {
    let request: ImportRequest = try RequestCheck.decode(command.body)
    try authorize(.administrator, command.identity)
    try rejectIfCorrupt()
    try rejectIfFull()
    guard request.copiedRevision < Self.revisionMax else { throw .importOutOfOrder }
    if !request.events.isEmpty, !hasApplied(request) {
      try check(request)
      let user = writerName(command.identity)
      for event in request.events { append(event, by: user) }
    }
    // The history before the copy is not here.
    if request.copiedRevision > max(compacted, 0) {
      revision = max(revision, request.copiedRevision)
      compacted = request.copiedRevision
    }
    for lease in request.leases where lease.id != 0 {
      lessor.set(lease.id, seconds: lease.grantedTTL, expiry: expiry(after: lease.ttl))
    }
    if request.isLast { expireHeldLeases() }
    writer.writeHeader(revision)
    writer.write(changeCount, field: 2)
  }

  private func hasApplied(_ request: ImportRequest) -> Bool {
    guard request.changesBefore == changeCount - Int64(request.events.count),
      let last = request.events.last?.kv, let record = log.record(log.nextOrdinal - 1)
    else { return false }
    // Members differ in whether they still have a record that is compacted.
    return record.main >= compacted && record.main == last.modRevision && record.key == last.key
  }

  /// Refuses changes that would not make a history behind the present one.
  private func check(_ request: ImportRequest) throws(KVError) {
    guard request.changesBefore == changeCount else { throw .importOutOfOrder }
    // A revision may be continued, since a large one does not fit into one request.
    var minimumRevision = max(revision, 2)
    for event in request.events {
      guard let pair = event.kv, !pair.key.isEmpty else { throw .keyNotProvided }
      guard (minimumRevision..<max(minimumRevision, Self.revisionMax)).contains(pair.modRevision)
      else {
        throw .importOutOfOrder
      }
      minimumRevision = pair.modRevision
      let validRange = 1...pair.modRevision
      let isPut = validRange.contains(pair.createRevision) && validRange.contains(pair.version)
      guard isPut || event.type == .delete else { throw .importOutOfOrder }
    }
  }

  private mutating func append(_ event: Event, by user: Bytes) {
    guard let pair = event.kv else { preconditionFailure("changes are checked before") }
    let isTombstone = event.type == .delete
    if let old = record(of: pair.key, at: revision) {
      lessor.detach(pair.key, from: old.knownFields.lease)
    }
    let last = log.record(log.nextOrdinal - 1)
    let sub = last.flatMap { $0.main == pair.modRevision ? $0.sub + 1 : nil } ?? 0
    append(pair, at: (pair.modRevision, sub, isTombstone), wall: wall, user: user)
    revision = pair.modRevision
    guard !isTombstone, pair.lease != 0 else { return }
    if !lessor.contains(pair.lease) { lessor.grant(pair.lease, seconds: 0, expiry: Self.never) }
    lessor.attach(pair.key, to: pair.lease)
  }

  /// The leases that the last requests did not name have ended in the other store.
  private mutating func expireHeldLeases() {
    for lease in lessor.records where lease.expiry == Self.never {
      lessor.set(lease.id, seconds: 0, expiry: clusterMilliseconds)
    }
  }
}
