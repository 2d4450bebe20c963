public import Base
import EtcdAPI
import Protobuf

/// The complete state at one log position: references to the sealed segments, and a manifest with
/// everything else.
///
/// Sealed segments are immutable, so each is written once and shared by all checkpoints that
/// reference it. A peer is sent the manifest and the segments that it lacks.
public struct Checkpoint: Hashable, Sendable {
  /// The sealed segments, in log order.
  public let segments: [SegmentID]
  public let manifest: Bytes
}

/// The checkpoint manifest. In its format, integers are varints unless a width is given,
/// fixed-width integers are little-endian, and byte strings are length-prefixed.
///
/// Version 1: magic `KMAN` (4 bytes), version (1 byte), revision, compacted revision + 1, cluster
/// milliseconds, wall milliseconds (8 bytes), next ordinal, revision of the certificate roles and
/// their document, alarms (member, type), leases by id (id in 8 bytes, granted seconds, expiry),
/// member attributes (member, record), sealed segments (first revision, length, checksum in 4
/// bytes), the tail segment, CRC32C of all preceding bytes (4 bytes). Lists are prefixed with their
/// count.
///
/// Version 2 adds the member list after the tail segment. It is written only if there is a member
/// list.
///
/// Version 3 is written only if a segment has holes (compacted records whose bytes remain). After
/// the tail segment, one byte indicates whether the member list follows. Then each sealed segment
/// has a list of its holes, each encoded as its distance in bytes from the previous one.
///
/// Version 4 is version 3 followed by the `AuthStore`. It is written only after that has changed.
struct KeySpaceManifest {
  static let magic: UInt32 = 0x4E41_4D4B  // "KMAN"

  var revision: Int64 = 1
  var compacted: Int64 = -1
  var clusterMilliseconds: UInt64 = 0
  var wall = WallTime(milliseconds: 0)
  var nextOrdinal: UInt64 = 1
  var certificateRolesRevision: Int64 = 0
  var certificateRoles = Bytes()
  var auth = AuthStore()
  var alarms: [AlarmMember] = []
  var leases: [LeaseRecord] = []
  var attributes: [KeySpace.MemberAttributes] = []
  var memberList: MemberList?
  var segments: [SegmentID] = []
  /// For each segment, the offsets of its holes: compacted records whose bytes remain.
  var holes: [[UInt32]] = []
  var tail = Bytes()

  struct LeaseRecord {
    let id: Int64
    let grantedSeconds: Int64
    let expiry: UInt64
  }

  init() {}

  func encode() -> Bytes {
    var buffer = ByteBuffer(capacity: tail.count + 1024)
    buffer.write(littleEndian: KeySpaceManifest.magic)
    let hasHoles = holes.contains { !$0.isEmpty }
    let version: UInt8 = auth.isUsed ? 4 : hasHoles ? 3 : memberList == nil ? 1 : 2
    buffer.write(version)
    buffer.write(varint: UInt64(revision))
    buffer.write(varint: UInt64(compacted + 1))
    buffer.write(varint: clusterMilliseconds)
    buffer.write(littleEndian: wall.milliseconds)
    buffer.write(varint: nextOrdinal)
    buffer.write(varint: UInt64(certificateRolesRevision))
    buffer.write(prefixed: certificateRoles)
    buffer.write(varint: UInt64(alarms.count))
    for alarm in alarms {
      buffer.write(varint: alarm.memberID)
      buffer.write(varint: UInt64(UInt32(bitPattern: alarm.alarm.rawValue)))
    }
    buffer.write(varint: UInt64(leases.count))
    for lease in leases {
      buffer.write(littleEndian: lease.id)
      buffer.write(varint: UInt64(bitPattern: lease.grantedSeconds))
      buffer.write(varint: lease.expiry)
    }
    buffer.write(varint: UInt64(attributes.count))
    for entry in attributes {
      buffer.write(varint: entry.member.value)
      buffer.write(prefixed: entry.record)
    }
    buffer.write(varint: UInt64(segments.count))
    for segment in segments {
      buffer.write(varint: UInt64(segment.firstRevision))
      buffer.write(varint: segment.length)
      buffer.write(littleEndian: segment.checksum)
    }
    buffer.write(prefixed: tail)
    if version >= 3 { buffer.write(memberList == nil ? 0 as UInt8 : 1) }
    if let memberList { buffer.write(prefixed: memberList.encoded) }
    if version >= 3 { writeHoleOffsets(into: &buffer) }
    if version >= 4 { auth.encode(into: &buffer) }
    buffer.write(littleEndian: buffer.checksum(of: 0..<buffer.count))
    return buffer.take()
  }

  private func writeHoleOffsets(into buffer: inout ByteBuffer) {
    for offsets in holes {
      buffer.write(varint: UInt64(offsets.count))
      var last: UInt32 = 0
      for offset in offsets {
        buffer.write(varint: UInt64(offset - last))
        last = offset
      }
    }
  }

  init(decoding bytes: Bytes) throws(KVFormatError) {
    guard bytes.count >= 9 else { throw .truncated(offset: bytes.count) }
    var reader = KVFormatReader(bytes[0..<bytes.count - 4])
    guard try reader.readInteger(UInt32.self) == KeySpaceManifest.magic else { throw .wrongMagic }
    let version = try reader.readUInt8()
    guard (1...4).contains(version) else { throw .unknownVersion(version) }
    var trailer = KVFormatReader(bytes[bytes.count - 4..<bytes.count])
    let expected = try trailer.readInteger(UInt32.self)
    let actual = CRC32C.checksum(bytes[0..<bytes.count - 4])
    guard expected == actual else { throw .checksumMismatch(expected: expected, actual: actual) }
    try readScalarFields(&reader)
    for _ in 0..<(try reader.readCount(itemBytesMin: 2)) {
      let member = try reader.readVarint()
      let type = AlarmType(rawValue: Int32(truncatingIfNeeded: try reader.readVarint()))
      alarms.append(AlarmMember(memberID: member, alarm: type))
    }
    try readLeases(&reader)
    for _ in 0..<(try reader.readCount(itemBytesMin: 2)) {
      let member = NodeID(try reader.readVarint())
      if let last = attributes.last, last.member >= member {
        throw .outOfRange(member.value, offset: reader.offset)
      }
      attributes.append(
        KeySpace.MemberAttributes(
          member: member, record: try reader.readLengthPrefixedBytes().detached))
    }
    for _ in 0..<(try reader.readCount(itemBytesMin: 6)) {
      segments.append(
        SegmentID(
          firstRevision: try KeySpaceManifest.readRevision(&reader),
          length: try reader.readVarint(), checksum: try reader.readInteger(UInt32.self)))
    }
    tail = try reader.readLengthPrefixedBytes()
    let hasMemberList = version >= 3 ? try reader.readUInt8() != 0 : version == 2
    if hasMemberList { try readMemberList(&reader) }
    for _ in segments {
      holes.append(version >= 3 ? try KeySpaceManifest.readHoleOffsets(&reader) : [])
    }
    if version >= 4 { auth = try AuthStore(from: &reader) }
    guard reader.isAtEnd else { throw .trailingBytes(count: reader.remaining) }
  }

  private static func readHoleOffsets(_ reader: inout KVFormatReader) throws(KVFormatError)
    -> [UInt32]
  {
    var offsets: [UInt32] = []
    for _ in 0..<(try reader.readCount(itemBytesMin: 1)) {
      let (distance, last) = (try reader.readVarint(), offsets.last ?? 0)
      guard distance <= UInt32.max - last else {
        throw .outOfRange(distance, offset: reader.offset)
      }
      offsets.append(last + UInt32(distance))
    }
    return offsets
  }

  private mutating func readMemberList(_ reader: inout KVFormatReader) throws(KVFormatError) {
    let bytes = try reader.readLengthPrefixedBytes()
    do throws(ProtobufError) { memberList = try MemberList(decoding: bytes) } catch {
      throw .inconsistentRecord(offset: reader.offset - bytes.count)
    }
  }

  private mutating func readScalarFields(_ reader: inout KVFormatReader) throws(KVFormatError) {
    revision = try KeySpaceManifest.readRevision(&reader)
    compacted = try KeySpaceManifest.readRevision(&reader) - 1
    guard revision >= 1, compacted <= revision else {
      throw .outOfRange(UInt64(bitPattern: compacted), offset: reader.offset)
    }
    clusterMilliseconds = try reader.readVarint()
    wall = WallTime(milliseconds: try reader.readInteger(Int64.self))
    nextOrdinal = try reader.readVarint()
    guard nextOrdinal >= 1, nextOrdinal < 1 << 62 else {
      throw .outOfRange(nextOrdinal, offset: reader.offset)
    }
    certificateRolesRevision = try KeySpaceManifest.readRevision(&reader)
    certificateRoles = try reader.readLengthPrefixedBytes().detached
  }

  private mutating func readLeases(_ reader: inout KVFormatReader) throws(KVFormatError) {
    for _ in 0..<(try reader.readCount(itemBytesMin: 10)) {
      let lease = LeaseRecord(
        id: try reader.readInteger(Int64.self),
        grantedSeconds: Int64(bitPattern: try reader.readVarint()),
        expiry: try reader.readVarint())
      guard lease.id != 0, leases.last.map({ $0.id < lease.id }) ?? true else {
        throw .outOfRange(UInt64(bitPattern: lease.id), offset: reader.offset)
      }
      leases.append(lease)
    }
  }

  /// Reads a revision, which must be less than 2^62 so that later arithmetic cannot overflow.
  private static func readRevision(_ reader: inout KVFormatReader) throws(KVFormatError) -> Int64 {
    let number = try reader.readVarint()
    guard number < 1 << 62 else { throw .outOfRange(number, offset: reader.offset) }
    return Int64(number)
  }
}

extension KeySpace {
  /// Creates a checkpoint of the current state. This is cheap: only the tail segment and the leases
  /// are copied.
  public func makeCheckpoint() -> Checkpoint {
    var manifest = KeySpaceManifest()
    manifest.revision = revision
    manifest.compacted = compacted
    manifest.clusterMilliseconds = clusterMilliseconds
    manifest.wall = wall
    manifest.nextOrdinal = log.nextOrdinal
    manifest.certificateRolesRevision = certificateRolesRevision
    manifest.certificateRoles = certificateRoles?.document ?? Bytes()
    manifest.auth = auth
    if configuration.plantedBug.is(.authForgotten) { manifest.auth.isEnabled = false }
    manifest.alarms = alarmMembers
    manifest.leases = lessor.records
    manifest.attributes = memberAttributes
    manifest.memberList = memberList
    manifest.segments = log.segmentIDs
    manifest.holes = log.segments.dropLast().map(\.holes)
    if configuration.plantedBug.is(.holesForgotten) {
      manifest.holes = manifest.holes.map { _ in [] }
    }
    let tail = log.segments[log.tail].memory
    manifest.tail = tail.bytes(0..<tail.count)
    return Checkpoint(segments: log.segmentIDs, manifest: manifest.encode())
  }

  /// The sealed segments, in the order of the log.
  public var segments: [SegmentID] { log.segmentIDs }

  /// A copy of a sealed segment, or nil if there is no such segment or its file is damaged.
  public func copyOfSegment(_ id: SegmentID) -> Bytes? {
    guard let position = log.segmentIDs.firstIndex(of: id) else { return nil }
    let memory = log.segments[position].memory
    let bytes = memory.bytes(0..<memory.count)
    log.segments[position].releaseMappedPages()
    guard let source = log.segments[position].source, !id.matches(bytes) else { return bytes }
    source.reportDamage()
    return nil
  }

  // MARK: Mapped files

  /// Returns the file of a sealed segment, or nil if the segment is in memory or does not exist.
  public func mappedFile(of id: SegmentID) -> (any MappedFile)? {
    log.segmentIDs.firstIndex(of: id).flatMap { log.segments[$0].memory.file }
  }

  /// Sealed segments that are not read from mapped files yet.
  public var unmappedSegments: [SegmentID] { log.unmapped }

  /// Switches a sealed segment to its mapped file, which frees its memory and leaves caching to the
  /// kernel. Returns false, without changes, if the segment no longer exists or the file does not
  /// match it.
  public mutating func mapSegment(_ id: SegmentID, to file: any MappedFile) -> Bool {
    guard let position = log.segmentIDs.firstIndex(of: id) else { return false }
    return log.mapSegment(position, to: file)
  }

  /// Releases the resident pages of mapped segments to the system.
  public func releaseMappedPages() { log.releaseMappedPages() }
}
