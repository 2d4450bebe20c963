public import Base
import EtcdAPI

/// Rebuilds a key space from a manifest and its segments. They may come from a peer, so everything
/// is validated and nothing traps.
///
/// Add each segment that `next` names, then call `buildKeySpace`.
public struct KeySpaceRestorer: ~Copyable {
  private let manifest: KeySpaceManifest
  private var space: KeySpace
  private var added = 0
  private var lastOrdinal: UInt64 = 0
  private var lastRevision: Int64 = 0
  private var hasLeasedRecords = false

  public init(
    manifest bytes: Bytes, configuration: KeySpaceConfiguration = KeySpaceConfiguration()
  ) throws(KVFormatError) {
    let manifest = try KeySpaceManifest(decoding: bytes)
    var roles: CertificateRoles?
    if !manifest.certificateRoles.isEmpty {
      do throws(CertificateRolesError) {
        roles = try CertificateRoles(parsing: manifest.certificateRoles)
      } catch {
        throw .certificateRoles(error)
      }
    }
    self.manifest = manifest
    space = KeySpace(configuration: configuration)
    space.revision = manifest.revision
    space.compacted = manifest.compacted
    space.clusterMilliseconds = manifest.clusterMilliseconds
    space.wall = manifest.wall
    space.alarmMembers = manifest.alarms
    space.memberAttributes = manifest.attributes
    space.memberList = manifest.memberList
    space.certificateRolesRevision = manifest.certificateRolesRevision
    space.certificateRoles = roles
    space.auth = manifest.auth
    for lease in manifest.leases {
      space.lessor.grant(lease.id, seconds: lease.grantedSeconds, expiry: lease.expiry)
    }
  }

  /// Makes the new key space use the `SegmentDamageReport` of the one that it replaces, because
  /// reads in progress still refer to the old segments. Call this before adding any segment,
  /// because a mapped segment keeps the report that it was added with.
  public mutating func shareDamageReports(with replaced: borrowing KeySpace) {
    precondition(added == 0, "no segment has been added")
    space.log.damage = replaced.log.damage
  }

  /// Returns the segments that a manifest lists, in the order in which they must be added.
  public static func segments(of manifest: Bytes) throws(KVFormatError) -> [SegmentID] {
    try KeySpaceManifest(decoding: manifest).segments
  }

  public static func revision(of manifest: Bytes) throws(KVFormatError) -> Int64 {
    try KeySpaceManifest(decoding: manifest).revision
  }

  public var next: SegmentID? {
    added < manifest.segments.count ? manifest.segments[added] : nil
  }

  /// Adds a copy of the segment that `next` names.
  public mutating func addSegment(_ bytes: Bytes) throws(KVFormatError) {
    try addSegment(bytes.isEmpty ? nil : AppendOnlyBuffer(copying: bytes))
  }

  /// Adds the segment that `next` names, which stays in its file and takes no memory.
  public mutating func addSegment(mapped file: any MappedFile) throws(KVFormatError) {
    try addSegment(AppendOnlyBuffer(file))
  }

  private mutating func addSegment(_ memory: AppendOnlyBuffer?) throws(KVFormatError) {
    guard let id = next else { preconditionFailure("all segments were added") }
    guard let memory, UInt64(memory.count) == id.length else { throw .wrongSegment(id) }
    var checksum = CRC32C()
    memory.updateChecksum(&checksum, with: 0..<memory.count)
    guard checksum.value == id.checksum else { throw .wrongSegment(id) }
    let segment = try readSegment(memory, holes: manifest.holes[added], isSealed: true)
    let first = LogRecord(memory: memory, offset: LogSegment.headerBytes)
    guard !segment.isEmpty, first.main == id.firstRevision else { throw .wrongSegment(id) }
    space.log.addRestoredSegment(segment, id)
    try indexRecords(segment)
    segment.releaseMappedPages()
    added += 1
  }

  /// Returns the restored key space. All segments must have been added.
  public consuming func buildKeySpace() throws(KVFormatError) -> KeySpace {
    precondition(next == nil, "a segment is missing")
    let memory = AppendOnlyBuffer(
      capacity: max(space.configuration.segmentBytes, manifest.tail.count))
    memory.append(manifest.tail)
    let tail = try readSegment(memory, holes: [], isSealed: false)
    guard lastOrdinal < manifest.nextOrdinal else { throw .outOfRange(lastOrdinal, offset: 0) }
    space.log.restore(tail: tail, nextOrdinal: manifest.nextOrdinal)
    try indexRecords(tail)
    if space.configuration.plantedBug.is(.leasedKeysForgotten) { hasLeasedRecords = false }
    if hasLeasedRecords, let record = space.attachKeysToLeases() {
      throw .inconsistentRecord(offset: record.offset)
    }
    // Indexing a record also reads the record that it supersedes, in any earlier segment.
    space.log.releaseMappedPages()
    // A compaction may have been interrupted, so run it again to remove any remaining records.
    if manifest.compacted > 0 { space.startCompaction() }
    space.hub.position = manifest.revision
    space.hub.nextOrdinal = manifest.nextOrdinal
    return space
  }

  /// Validates every record of a segment before it is used.
  private mutating func readSegment(
    _ memory: AppendOnlyBuffer, holes: [UInt32], isSealed: Bool
  ) throws(KVFormatError) -> LogSegment {
    var preface = KVFormatReader(memory.bytes(0..<min(memory.count, LogSegment.headerBytes)))
    guard try preface.readInteger(UInt32.self) == LogSegment.magic else { throw .wrongMagic }
    let version = try preface.readUInt8()
    guard version == LogSegment.version else { throw .unknownVersion(version) }
    guard memory.count >= LogSegment.headerBytes, memory.count <= Int(UInt32.max) else {
      throw .truncated(offset: memory.count)
    }
    var segment = LogSegment(memory, isSealed: isSealed)
    var holes = holes[...]
    var offset = LogSegment.headerBytes
    while offset < memory.count {
      let record = LogRecord(memory: memory, offset: offset)
      guard record.isWellFormed, let fields = record.fields, isValidNextRecord(record, fields)
      else { throw .inconsistentRecord(offset: offset) }
      (lastOrdinal, lastRevision) = (record.ordinal, record.main)
      if fields.lease != 0 { hasLeasedRecords = true }
      if holes.first == UInt32(offset) {
        holes.removeFirst()
        segment.registerHole(at: offset)
      } else {
        segment.registerAppendedRecord(at: offset, superseded: 0)
      }
      offset = record.range.upperBound
    }
    if let stray = holes.first { throw .inconsistentRecord(offset: Int(stray)) }
    return segment
  }

  private func isValidNextRecord(_ record: LogRecord, _ fields: LogRecord.KeyValueFields) -> Bool {
    guard record.ordinal > lastOrdinal, record.ordinal < manifest.nextOrdinal,
      record.previous < record.ordinal, record.main >= lastRevision, record.main > 1,
      record.main <= manifest.revision, fields.modRevision == record.main
    else { return false }
    if record.isTombstone {
      return fields.createRevision == 0 && fields.version == 0 && fields.lease == 0
        && fields.valueField.isEmpty
    }
    return fields.createRevision > 0 && fields.createRevision <= record.main
      && fields.version > 0 && fields.version <= record.main
  }

  /// Adds a segment's records to the key index, in order. Each record supersedes the previous
  /// record of its key.
  private mutating func indexRecords(_ segment: LogSegment) throws(KVFormatError) {
    for slot in 0..<segment.count {
      let record = segment.record(slot)
      let ordinal = record.ordinal
      let tombstoneFlag = record.isTombstone ? KeyTree.uncounted : 0
      if let replaced = space.tree.set(
        record.keyRange, of: record.memory, to: ordinal | tombstoneFlag)
      {
        guard replaced & ~KeyTree.uncounted == record.previous else {
          throw .inconsistentRecord(offset: record.offset)
        }
        space.log.markSuperseded(record.previous, by: record.main)
      } else if record.previous != 0, space.log.record(record.previous) != nil {
        throw .inconsistentRecord(offset: record.offset)
      }
    }
  }
}

extension KeySpace {
  /// Attaches each key to the lease that its newest record names. Returns the first record whose
  /// lease does not exist.
  mutating func attachKeysToLeases() -> LogRecord? {
    for segment in log.segments {
      for slot in 0..<segment.count where segment.entries[slot].superseded == 0 {
        let record = segment.record(slot)
        let lease = record.knownFields.lease
        guard lease != 0 else { continue }
        guard lessor.contains(lease) else { return record }
        lessor.attach(record.key, to: lease)
      }
      segment.releaseMappedPages()
    }
    return nil
  }
}

extension LogRecord {
  /// Whether the record's lengths lie within its memory and its body begins with its key, so that
  /// its properties can be read safely.
  fileprivate var isWellFormed: Bool {
    let available = memory.count - offset - Self.headerBytes
    guard available >= 0 else { return false }
    let key = keyLength
    let prefix = 1 + varintLength(UInt64(key))
    guard bodyLength + userLength <= available, key > 0, prefix + key <= bodyLength else {
      return false
    }
    let start = offset + Self.headerBytes
    guard memory[start] == 0x0A else { return false }
    var rest = key
    for position in start + 1..<start + prefix {
      let isLast = position == start + prefix - 1
      guard memory[position] == UInt8(rest & 0x7F) | (isLast ? 0 : 0x80) else { return false }
      rest >>= 7
    }
    return rest == 0
  }
}
