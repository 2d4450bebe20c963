public import Base
public import EtcdAPI

/// An incremental hash of the state. It retains the log segments as of its start, so writes and
/// compactions can continue concurrently.
public struct IncrementalHash {
  private let segments: [LogSegment]
  private let compacted: Int64
  /// The newest revision that is hashed.
  private let hashedRevisionMax: Int64
  /// The revision that decides which old records are hashed: a record at or before the compacted
  /// revision is hashed only if it was its key's current value at this revision.
  private let current: Int64
  /// The store's revision at the start.
  private let revision: Int64
  /// For `Hash`, the encoded state other than keys. Nil for `HashKV`.
  private let nonKeyState: Bytes?
  private var segment = 0
  fileprivate var checksum = CRC32C()

  fileprivate init(_ space: borrowing KeySpace, through: Int64, nonKeyState: Bytes?) {
    (segments, compacted, revision) = (space.log.segments, space.compacted, space.revision)
    (self.hashedRevisionMax, self.nonKeyState) = (through, nonKeyState)
    // If no key exists, etcd hashes all records that the compaction retained.
    let all = KeyRange(key: Bytes([0]), rangeEnd: Bytes([0]))
    current =
      space.records(all, at: through, current: revision, limit: 1).isEmpty ? compacted : through
    checksum.update(BackupSchema.keys)
  }

  public var isFinished: Bool { segment == segments.count }
  /// The result of `HashKV`, once hashing is finished.
  public var value: UInt32 { checksum.value }

  /// Hashes complete segments until at least `bytesMax` bytes were processed.
  public mutating func hashNextSegments(bytesMax: Int) {
    var budget = bytesMax
    while budget > 0, !isFinished {
      hash(segments[segment])
      segments[segment].releaseMappedPages()
      budget -= segments[segment].bytes
      segment += 1
    }
  }

  private mutating func hash(_ segment: LogSegment) {
    for slot in 0..<segment.count {
      let record = segment.record(slot)
      if record.main > hashedRevisionMax { return }
      let superseded = segment.entries[slot].superseded
      let isCurrent = !record.isTombstone && (superseded == 0 || superseded > current)
      guard record.main > compacted || isCurrent else { continue }
      checksum.update(BackupSchema.revisionKey(of: record))
      record.memory.updateChecksum(&checksum, with: BackupSchema.valueRange(of: record))
      record.verifyBody()
    }
  }

  /// Writes the HashKVResponse or HashResponse. Hashing must be finished.
  public func writeResponse(header: ResponseHeader, into buffer: inout ByteBuffer) {
    precondition(isFinished, "the hash is read only when it is complete")
    var writer = ResponseWriter(header)
    writer.writeHeader(revision)
    if let nonKeyState {
      var combined = ByteBuffer()
      combined.write(littleEndian: checksum.value)
      combined.write(nonKeyState)
      writer.write(Int64(CRC32C.checksum(combined.take())), field: 2)
    } else {
      writer.write(Int64(checksum.value), field: 2)
      writer.write(compacted, field: 3)
      writer.write(hashedRevisionMax, field: 4)
    }
    buffer.write(writer.buffer.take())
  }
}

extension KeySpace {
  /// Starts `HashKV`: etcd's checksum of the history up to a revision, or the current one for 0. It
  /// is equal on all members, regardless of what each has physically removed.
  public func startHashKV(
    _ request: HashKVRequest, identity: ClientIdentity?
  ) throws(KVError) -> IncrementalHash {
    try authorize(.rootUserOrCertificate, identity)
    return IncrementalHash(
      self, through: try resolveHashRevision(request.revision), nonKeyState: nil)
  }

  /// Starts `HashKV` for a comparison between members. Returns nil if the revision is not stored.
  public func startHashKV(through: Int64) -> IncrementalHash? {
    through >= compacted && through <= revision
      ? IncrementalHash(self, through: through, nonKeyState: nil) : nil
  }

  /// Starts `Hash`: a checksum of the entire state, including leases, alarms, roles and members.
  /// Requires the administrator role. As in etcd, it is comparable only between members that have
  /// applied the same entries.
  public func startHash(identity: ClientIdentity?) throws(KVError) -> IncrementalHash {
    try authorize(.administrator, identity)
    var nonKeyState = KeySpaceManifest()
    nonKeyState.revision = revision
    nonKeyState.compacted = compacted
    nonKeyState.certificateRolesRevision = certificateRolesRevision
    nonKeyState.certificateRoles = certificateRoles?.document ?? Bytes()
    nonKeyState.alarms = alarmMembers
    // Omit the expiries, because a renewal changes nothing that etcd persists.
    nonKeyState.leases = lessor.records.map {
      KeySpaceManifest.LeaseRecord(id: $0.id, grantedSeconds: $0.grantedSeconds, expiry: 0)
    }
    nonKeyState.attributes = memberAttributes
    nonKeyState.memberList = memberList
    return IncrementalHash(self, through: revision, nonKeyState: nonKeyState.encode())
  }

  /// Computes the `HashKV` hash synchronously, and returns it with the hashed revision.
  public func hash(at revision: Int64) throws(KVError) -> (hash: UInt32, revision: Int64) {
    let through = try resolveHashRevision(revision)
    var hasher = IncrementalHash(self, through: through, nonKeyState: nil)
    hasher.hashNextSegments(bytesMax: .max)
    return (hasher.checksum.value, through)
  }

  private func resolveHashRevision(_ requested: Int64) throws(KVError) -> Int64 {
    try resolveReadRevision(RangeRequest(revision: requested), current: revision)
  }
}
