public import Base
public import EtcdAPI

/// A hash of the state in the making. It holds the log's segments as they were at its start, so
/// writes and compactions go on beside it.
public struct HashReading {
  private let segments: [LogSegment]
  private let compacted: Int64
  /// The newest revision that is hashed.
  private let through: Int64
  /// A record up to the compaction is hashed only if it was its key's value at this revision.
  private let current: Int64
  /// The store's revision at the start.
  private let revision: Int64
  /// For `Hash`, this holds what the state has beside its keys. It is nil for `HashKV`.
  private let rest: Bytes?
  private var segment = 0
  fileprivate var checksum = CRC32C()

  fileprivate init(_ space: borrowing KeySpace, through: Int64, rest: Bytes?) {
    (segments, compacted, revision) = (space.log.segments, space.compacted, space.revision)
    (self.through, self.rest) = (through, rest)
    // If no key exists any more, etcd hashes all that the compaction has kept.
    let all = KeyRange(key: Bytes([0]), rangeEnd: Bytes([0]))
    current =
      space.records(all, at: through, current: revision, limit: 1).isEmpty ? compacted : through
    checksum.update(BackupSchema.keys)
  }

  public var isFinished: Bool { segment == segments.count }
  /// The result of `HashKV`, once the reading is finished.
  public var value: UInt32 { checksum.value }

  /// Hashes whole segments until it has looked at `bytesMax` bytes.
  public mutating func advance(bytesMax: Int) {
    var left = bytesMax
    while left > 0, !isFinished {
      hash(segments[segment])
      segments[segment].memory.file?.releasePages()
      left -= segments[segment].bytes
      segment += 1
    }
  }

  private mutating func hash(_ segment: LogSegment) {
    for slot in 0..<segment.count {
      let record = segment.record(slot)
      if record.main > through { return }
      let superseded = segment.superseded[slot]
      let isCurrent = !record.isTombstone && (superseded == 0 || superseded > current)
      guard record.main > compacted || isCurrent else { continue }
      checksum.update(BackupSchema.key(of: record))
      record.memory.update(&checksum, with: BackupSchema.value(of: record))
      record.verifyBody()
    }
  }

  /// Writes the HashKVResponse or HashResponse of a finished reading.
  public func write(header: ResponseHeader, into buffer: inout ByteBuffer) {
    precondition(isFinished, "a hash is told once it is whole")
    var writer = ResponseWriter(header)
    writer.writeHeader(revision)
    if let rest {
      var whole = ByteBuffer()
      whole.write(littleEndian: checksum.value)
      whole.write(rest)
      writer.write(Int64(CRC32C.checksum(whole.take())), field: 2)
    } else {
      writer.write(Int64(checksum.value), field: 2)
      writer.write(compacted, field: 3)
      writer.write(through, field: 4)
    }
    buffer.write(writer.buffer.take())
  }
}

extension KeySpace {
  /// Begins `HashKV`: etcd's checksum over the history up to a revision (0: now). It is equal on
  /// all members, whatever each has physically removed.
  public func beginHashKV(
    _ request: HashKVRequest, identity: ClientIdentity?
  ) throws(KVError) -> HashReading {
    try authorize(.rootUserOrCertificate, identity)
    return HashReading(self, through: try hashedRevision(request.revision), rest: nil)
  }

  /// Begins `HashKV` for a comparison between members. Returns nil if the revision is not stored.
  public func beginHashKV(through: Int64) -> HashReading? {
    through >= compacted && through <= revision
      ? HashReading(self, through: through, rest: nil) : nil
  }

  /// Begins `Hash`: a checksum over the whole state, with leases, alarms, roles and members; for
  /// the administrator. As etcd's, it is only to be compared between members that have applied the
  /// same.
  public func beginHash(identity: ClientIdentity?) throws(KVError) -> HashReading {
    try authorize(.administrator, identity)
    var rest = Manifest()
    rest.revision = revision
    rest.compacted = compacted
    rest.certificateRolesRevision = certificateRolesRevision
    rest.certificateRoles = certificateRoles?.document ?? Bytes()
    rest.alarms = alarmMembers
    // Not when they end: a renewal changes nothing that etcd keeps.
    rest.leases = lessor.records.map {
      Manifest.LeaseRecord(id: $0.id, grantedSeconds: $0.grantedSeconds, expiry: 0)
    }
    rest.attributes = memberAttributes
    rest.roster = roster
    return HashReading(self, through: revision, rest: rest.encode())
  }

  /// Returns the hash of `HashKV` in one go, with the revision that was hashed.
  public func hash(at revision: Int64) throws(KVError) -> (hash: UInt32, revision: Int64) {
    let through = try hashedRevision(revision)
    var reading = HashReading(self, through: through, rest: nil)
    reading.advance(bytesMax: .max)
    return (reading.checksum.value, through)
  }

  private func hashedRevision(_ asked: Int64) throws(KVError) -> Int64 {
    try readRevision(RangeRequest(revision: asked), current: revision)
  }
}
