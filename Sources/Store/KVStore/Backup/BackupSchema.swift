import Base
import Protobuf

/// The buckets of a backup: those of etcd's database file, plus `keelson`.
///
///     key       revision (main u64, `_`, sub u64, and `t` for a deletion) -> mvccpb.KeyValue
///     lease     id u64 -> leasepb.Lease
///     meta      the compacted revision
///     auth      whether authentication is enabled, and the auth revision
///     authUsers name -> authpb.User
///     authRoles name -> authpb.Role
///     keelson   the certificate roles, the cluster time, and each revision's writer and time
///
/// Numbers in keys are big-endian. The other buckets of etcd stay empty.
enum BackupSchema {
  static let keys: Bytes = "key"
  static let leases: Bytes = "lease"
  static let meta: Bytes = "meta"
  static let keelson: Bytes = "keelson"
  static let auth: Bytes = "auth"
  static let users: Bytes = "authUsers"
  static let userRoles: Bytes = "authRoles"

  /// The keys in the `auth` bucket. The value of `authEnabled` has one byte, and that of
  /// `authRevision` has eight.
  static let authEnabled: Bytes = "authEnabled"
  static let authRevision: Bytes = "authRevision"

  /// The compaction keys in the `meta` bucket. etcd sets `scheduledCompactRev` when a compaction
  /// starts, and `finishedCompactRev` when it finishes.
  static let compactions: [Bytes] = ["finishedCompactRev", "scheduledCompactRev"]

  /// The keys in the `keelson` bucket. `roles` holds the revision of the certificate roles (varint)
  /// and their document. `time` holds the cluster time in milliseconds (varint). Keys that start
  /// with `revisionAuthorsPrefix` hold a sequence of records: revision, wall-clock milliseconds
  /// (both varints) and length-prefixed user name.
  static let roles: Bytes = "roles"
  static let time: Bytes = "time"
  static let revisionAuthorsPrefix: Bytes = "writers"

  private static let revisionBytes = 17

  static func revisionKey(main: Int64, sub: Int = 0, isTombstone: Bool = false) -> Bytes {
    var key = ByteBuffer(capacity: revisionBytes + 1)
    key.write(bigEndian: main)
    key.write(UInt8(ascii: "_"))
    key.write(bigEndian: Int64(sub))
    if isTombstone { key.write(UInt8(ascii: "t")) }
    return key.take()
  }

  /// Returns nil if the key is malformed or its revision is implausibly large.
  static func parseRevisionKey(_ key: Bytes) -> (main: Int64, sub: Int, isTombstone: Bool)? {
    let isTombstone = key.count == revisionBytes + 1 && key[revisionBytes] == UInt8(ascii: "t")
    guard isTombstone || key.count == revisionBytes else { return nil }
    func bigEndianInteger(at offset: Int) -> UInt64 {
      (offset..<offset + 8).reduce(0) { $0 << 8 | UInt64(key[$1]) }
    }
    let (main, sub) = (bigEndianInteger(at: 0), bigEndianInteger(at: 9))
    guard main < 1 << 61, sub < 1 << 31 else { return nil }
    return (Int64(main), Int(sub), isTombstone)
  }

  static func revisionKey(of record: LogRecord) -> Bytes {
    revisionKey(main: record.main, sub: record.sub, isTombstone: record.isTombstone)
  }

  /// Returns the bytes of a log record that form its bbolt value. For a deletion, only the key.
  static func valueRange(of record: LogRecord) -> Range<Int> {
    record.isTombstone ? record.body.lowerBound..<record.keyRange.upperBound : record.body
  }

  static func boltEntry(of record: LogRecord) -> BoltEntry {
    defer { record.verifyBody() }
    return BoltEntry(
      key: revisionKey(of: record), value: record.memory.bytes(valueRange(of: record)))
  }

  static func boltEntry(of lease: KeySpaceManifest.LeaseRecord) -> BoltEntry {
    var (key, value) = (ByteBuffer(), ByteBuffer())
    key.write(bigEndian: lease.id)
    value.write(varint: UInt64(bitPattern: lease.id), field: 1)
    value.write(varint: UInt64(bitPattern: lease.grantedSeconds), field: 2)
    return BoltEntry(key: key.take(), value: value.take())
  }

  static func decodeLease(_ value: Bytes) throws(ProtobufError) -> (id: Int64, seconds: Int64) {
    var lease: (id: Int64, seconds: Int64) = (0, 0)
    var reader = ProtobufReader(value)
    while let field = try reader.nextField() {
      switch field.number {
      case 1: lease.id = try reader.readInt64(field)
      case 2: lease.seconds = try reader.readInt64(field)
      default: try reader.skip(field)
      }
    }
    return lease
  }

  /// Returns the entries of the `auth` bucket. They omit the token secret, so a backup cannot be
  /// used to forge tokens.
  static func authEntries(_ store: AuthStore) -> [BoltEntry] {
    guard store.isUsed else { return [] }
    var revision = ByteBuffer()
    revision.write(bigEndian: store.revision)
    return [
      BoltEntry(key: authEnabled, value: Bytes([store.isEnabled ? 1 : 0])),
      BoltEntry(key: authRevision, value: revision.take()),
    ]
  }

  /// Returns the entries of the `meta` bucket. The Raft index, term and configuration are
  /// placeholders: etcd replaces the log position on restore, but etcd 3.6 requires a term and a
  /// configuration.
  static func metaEntries(compacted: Int64) -> [BoltEntry] {
    let one = Bytes([0, 0, 0, 0, 0, 0, 0, 1])
    let compactionEntries = compactions.map {
      BoltEntry(key: $0, value: revisionKey(main: compacted))
    }
    return [
      BoltEntry(key: "confState", value: #"{"voters":[1],"auto_leave":false}"#),
      BoltEntry(key: "consistent_index", value: one),
    ] + (compacted > 0 ? compactionEntries : []) + [
      BoltEntry(key: "storageVersion", value: "3.6.0"), BoltEntry(key: "term", value: one),
    ]
  }
}
