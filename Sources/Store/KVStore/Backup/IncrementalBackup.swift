public import Base
import EtcdAPI
import Protobuf

/// Incrementally writes the state at one revision as an etcd database file.
///
/// It retains the log segments as of its start. Writes and compactions continue concurrently, but
/// memory freed by a compaction is released only when the backup is dropped.
public struct IncrementalBackup {
  private let parts: [BucketSection]
  private let segments: [LogSegment]
  private let compacted: Int64
  private let damage: SegmentDamageReport
  private var cursor = Cursor()
  private var plan = BoltLayoutPlan()
  /// Nil during the first pass over the data, which only computes the page layout.
  private var writer: BoltWriter?
  /// The bytes not yet returned. Valid once output has started.
  public private(set) var remainingBytes: UInt64 = 0
  public private(set) var isFinished = false

  /// A sequence of entries of one bucket.
  private struct BucketSection {
    let bucket: Bytes
    var content = SectionContent.entries([])
  }

  private enum SectionContent {
    case entries([BoltEntry])
    case records
    case writers
  }

  private struct Cursor {
    var part = 0
    var segment = 0
    var index = 0
  }

  /// The processing cost of one entry, in equivalent copied bytes.
  private static let entryCost = 256

  fileprivate init(_ space: borrowing KeySpace) {
    segments = space.log.segments
    compacted = space.compacted
    damage = space.log.damage
    var (roles, time) = (ByteBuffer(), ByteBuffer())
    roles.write(varint: UInt64(space.certificateRolesRevision))
    roles.write(space.certificateRoles?.document ?? Bytes())
    time.write(varint: space.clusterMilliseconds)
    let keelsonEntries = [
      BoltEntry(key: BackupSchema.roles, value: roles.take()),
      BoltEntry(key: BackupSchema.time, value: time.take()),
    ]
    let leases = space.lessor.records.map(BackupSchema.boltEntry).sorted { $0.key < $1.key }
    let userRoles = space.auth.roleRecords.map { BoltEntry(key: $0.name, value: $0.encoded) }
    let users = space.auth.userRecords.map { BoltEntry(key: $0.name, value: $0.encoded) }
    // etcd derives the store's revision from the last key. To record a later revision, add a key
    // with an empty value, as etcd's restore does for a revision bump.
    let newest = segments.last { $0.count > 0 }.map { $0.record($0.count - 1).main } ?? 1
    let bump = BoltEntry(key: BackupSchema.revisionKey(main: space.revision), value: Bytes())
    parts = [
      BucketSection(bucket: "alarm"),
      BucketSection(
        bucket: BackupSchema.auth, content: .entries(BackupSchema.authEntries(space.auth))),
      BucketSection(bucket: BackupSchema.userRoles, content: .entries(userRoles)),
      BucketSection(bucket: BackupSchema.users, content: .entries(users)),
      BucketSection(bucket: "cluster"),
      BucketSection(bucket: BackupSchema.keelson, content: .entries(keelsonEntries)),
      BucketSection(bucket: BackupSchema.keelson, content: .writers),
      BucketSection(bucket: BackupSchema.keys, content: .records),
      BucketSection(
        bucket: BackupSchema.keys, content: .entries(newest < space.revision ? [bump] : [])),
      BucketSection(bucket: BackupSchema.leases, content: .entries(leases)),
      BucketSection(bucket: "members"), BucketSection(bucket: "members_removed"),
      BucketSection(
        bucket: BackupSchema.meta,
        content: .entries(BackupSchema.metaEntries(compacted: compacted))),
    ]
  }

  /// Processes about `bytesMax` bytes of the state and returns the next bytes of the file. The
  /// first pass returns none.
  public mutating func nextChunk(bytesMax: Int) -> Bytes {
    precondition(!isFinished, "a backup ends once")
    var buffer = ByteBuffer()
    var budget = bytesMax
    while budget > 0, cursor.part < parts.count {
      if writer == nil { plan.start(bucket: parts[cursor.part].bucket) }
      let next = nextEntry(&budget)
      guard damage.segment == nil else { return Bytes() }
      guard let entry = next else { continue }
      budget -= entry.value.count
      if writer == nil { plan.add(entry) } else { writer?.add(entry, into: &buffer) }
    }
    if cursor.part == parts.count { finishCurrentPass(into: &buffer) }
    remainingBytes -= UInt64(buffer.count)
    return buffer.take()
  }

  private mutating func finishCurrentPass(into buffer: inout ByteBuffer) {
    guard writer == nil else {
      writer?.writeFinalPages(into: &buffer)
      isFinished = true
      return
    }
    let newWriter = BoltWriter(plan)
    newWriter.writeInitialPages(into: &buffer)
    (writer, remainingBytes, plan, cursor) = (newWriter, newWriter.size, BoltLayoutPlan(), Cursor())
  }

  /// Advances the cursor by one position and returns the entry there, if any.
  private mutating func nextEntry(_ budget: inout Int) -> BoltEntry? {
    budget -= Self.entryCost
    switch parts[cursor.part].content {
    case .entries(let entries) where cursor.index < entries.count:
      cursor.index += 1
      return entries[cursor.index - 1]
    case .records where cursor.segment < segments.count:
      return nextRecordEntry()
    case .writers where cursor.segment < segments.count:
      budget -= segments[cursor.segment].bytes
      cursor.segment += 1
      return revisionAuthorsEntry(inSegment: cursor.segment - 1)
    case .entries, .records, .writers:
      cursor = Cursor(part: cursor.part + 1)
      return nil
    }
  }

  private mutating func nextRecordEntry() -> BoltEntry? {
    let (segment, slot) = (cursor.segment, cursor.index)
    guard slot < segments[segment].count else {
      segments[segment].releaseMappedPages()
      cursor = Cursor(part: cursor.part, segment: segment + 1)
      return nil
    }
    cursor.index += 1
    let record = segments[segment].record(slot)
    let isRetained = record.isRetained(
      superseded: segments[segment].entries[slot].superseded, at: compacted)
    return isRetained ? BackupSchema.boltEntry(of: record) : nil
  }

  private func revisionAuthorsEntry(inSegment position: Int) -> BoltEntry {
    var (key, value) = (ByteBuffer(), ByteBuffer())
    key.write(BackupSchema.revisionAuthorsPrefix)
    key.write(bigEndian: UInt64(position))
    var last: Int64 = 0
    for slot in 0..<segments[position].count {
      let record = segments[position].record(slot)
      guard record.main != last else { continue }
      last = record.main
      value.write(varint: UInt64(record.main))
      value.write(varint: UInt64(bitPattern: record.wallMilliseconds))
      value.write(prefixed: record.user)
    }
    segments[position].releaseMappedPages()
    return BoltEntry(key: key.take(), value: value.take())
  }
}

extension KeySpace {
  /// Requires the administrator role.
  public func startBackup(identity: ClientIdentity?) throws(KVError) -> IncrementalBackup {
    try authorize(.administrator, identity)
    return IncrementalBackup(self)
  }
}
