import Base

/// The first segment that failed a checksum, shared by a revision log and all of its readers.
final class SegmentDamageReport {
  fileprivate(set) var segment: SegmentID?
}

/// The origin of a memory-mapped segment, used to report checksum mismatches and to track reads.
/// The file's content can change at any time.
final class MappedSegmentSource {
  private let id: SegmentID
  private let damage: SegmentDamageReport
  /// Whether a record was read since the segment's pages were last released. Verification sets it,
  /// because every read is verified.
  var hasResidentPages = false

  init(_ id: SegmentID, reportingTo damage: SegmentDamageReport) {
    (self.id, self.damage) = (id, damage)
  }

  func reportDamage() {
    if damage.segment == nil { damage.segment = id }
  }
}

/// Verification of records that are read from mapped files.
///
/// A mismatch sets the `SegmentDamageReport` instead of throwing: a write cannot fail halfway on
/// one member, so the member has to discard the key space and its pending output in any case.
extension LogRecord {
  /// The checksums of one record. They are kept in memory and are not part of the file format.
  struct Checksums {
    /// Covers everything but the middle of the value, so a scan does not read the values it skips.
    var metadata: UInt32 = 0
    var body: UInt32 = 0
  }

  /// Upper bounds for the encoded fields before the value (without the key) and after it.
  private static let leadingFieldBytes = 48
  private static let trailingFieldBytes = 16

  /// Computes the checksums of a record that is known to be intact.
  func computeChecksums() -> Checksums {
    Checksums(metadata: metadataChecksum ?? 0, body: bodyChecksum ?? 0)
  }

  /// This record if its metadata checksum matches. Otherwise, damage is reported and the result is
  /// a well-formed placeholder.
  var verified: LogRecord {
    guard let source else { return self }
    source.hasResidentPages = true
    guard metadataChecksum != checksums.metadata else { return self }
    source.reportDamage()
    return Self.placeholderForDamagedRecord()
  }

  /// Verifies the value. Call it after reading the value, so that a concurrent change is detected.
  func verifyBody() {
    guard let source else { return }
    source.hasResidentPages = true
    if bodyChecksum != checksums.body { source.reportDamage() }
  }

  private var metadataChecksum: UInt32? {
    let end = range.upperBound
    guard end <= memory.count else { return nil }
    let headEnd = min(end, offset + Self.headerBytes + keyLength + Self.leadingFieldBytes)
    var checksum = CRC32C()
    memory.updateChecksum(&checksum, with: offset..<headEnd)
    memory.updateChecksum(
      &checksum, with: max(headEnd, end - userLength - Self.trailingFieldBytes)..<end)
    return checksum.value
  }

  private var bodyChecksum: UInt32? {
    let body = self.body
    guard body.upperBound <= memory.count else { return nil }
    var checksum = CRC32C()
    memory.updateChecksum(&checksum, with: body)
    return checksum.value
  }

  /// Returns a record that lets the current operation finish without parsing damaged bytes.
  private static func placeholderForDamagedRecord() -> LogRecord {
    var log = RevisionLog(segmentBytes: 1024)
    let put = LogChange.Put(value: Bytes(), createRevision: 1, version: 1, lease: 0)
    let change = LogChange(main: 1, sub: 0, key: "damaged", previous: 0, put: put)
    log.append(change, wall: WallTime(milliseconds: 0), user: Bytes())
    return log.segments[0].record(0)
  }
}

extension KeySpace {
  /// The segment in which a read found damage. Once this is set, the key space and all output since
  /// the previous check of this property must be discarded.
  public var damagedSegment: SegmentID? { log.damage.segment }
}
