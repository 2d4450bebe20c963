import Base
import EtcdAPI
import Protobuf

/// The reason why a file cannot be restored as a backup.
public enum BackupError: Error, Hashable, Sendable {
  case file(BoltError)
  /// The file is a bbolt database, but not an etcd one.
  case noKeys
  /// An entry of this bucket is malformed or out of order.
  case damaged(bucket: String)
  /// A key is attached to a lease that is missing from the backup.
  case leaseMissing(Int64)
}

extension BoltReader {
  /// Whether Keelson wrote this backup. An etcd backup has no certificate roles.
  public var hasCertificateRoles: Bool { bucketNames.contains(BackupSchema.keelson) }

  /// Returns the checksum that `etcdutl snapshot status` prints: of every name, key and value.
  public func statusHash() throws(BackupError) -> UInt32 {
    var checksum = CRC32C()
    for bucket in bucketNames {
      checksum.update(bucket)
      try forEachEntry(bucket) { entry in
        checksum.update(entry.key)
        checksum.update(entry.value)
      }
    }
    return checksum.value
  }

  /// Calls `body` for each entry of a bucket. A decoding error is reported as a damaged bucket.
  fileprivate func forEachEntry(_ bucket: Bytes, _ body: (BoltEntry) throws -> Void)
    throws(BackupError)
  {
    do {
      var cursor = try entries(of: bucket)
      while let entry = try cursor.next() { try body(entry) }
    } catch let error as BoltError {
      throw .file(error)
    } catch {
      throw error as? BackupError ?? .damaged(bucket: bucket.text)
    }
  }
}

extension AuthStore {
  fileprivate init(from backup: BoltReader) throws(BackupError) {
    self.init()
    try backup.forEachEntry(BackupSchema.auth) { entry in
      if entry.key == BackupSchema.authEnabled {
        guard entry.value.count == 1, entry.value[0] <= 1 else {
          throw BackupError.damaged(bucket: BackupSchema.auth.text)
        }
        isEnabled = entry.value[0] == 1
      } else if entry.key == BackupSchema.authRevision {
        revision = min(max(entry.value.array.reduce(0) { $0 << 8 | UInt64($1) }, 1), 1 << 61)
      }
    }
    // The backup does not record when a password was set, so all older tokens must be invalid.
    let restored = revision
    try backup.forEachEntry(BackupSchema.users) {
      try insert(user: $0.value, passwordRevision: restored)
    }
    try backup.forEachEntry(BackupSchema.userRoles) { try insert(role: $0.value) }
    if !users.isEmpty || !roles.isEmpty { revision = max(revision, 2) }
  }
}

extension KeySpace {
  /// Records which client wrote a revision, and at what time.
  private struct RevisionAuthor {
    var revision: Int64 = 0
    var wall = WallTime(milliseconds: 0)
    var user = Bytes()
  }

  /// Restores the state from an etcd or Keelson backup: keys with their history, users, roles, and
  /// leases, whose TTLs restart. Alarms are not restored.
  public static func restored(
    from backup: BoltReader, configuration: KeySpaceConfiguration = KeySpaceConfiguration()
  ) throws(BackupError) -> KeySpace {
    guard backup.bucketNames.contains(BackupSchema.keys) else { throw .noKeys }
    var space = KeySpace(configuration: configuration)
    var writers = Deque<RevisionAuthor>()
    try backup.forEachEntry(BackupSchema.keelson) {
      try space.restore(keelsonEntry: $0, into: &writers)
    }
    try backup.forEachEntry(BackupSchema.leases) { try space.restore(lease: $0) }
    space.auth = try AuthStore(from: backup)
    var last = (main: Int64(1), sub: Int.max)
    try backup.forEachEntry(BackupSchema.keys) { entry in
      guard let position = BackupSchema.parseRevisionKey(entry.key),
        last < (position.main, position.sub)
      else { throw BackupError.damaged(bucket: BackupSchema.keys.text) }
      last = (position.main, position.sub)
      // `etcdutl snapshot restore --bump-revision` leaves a revision without a key.
      if entry.value.isEmpty { return }
      while let first = writers.first, first.revision < position.main { _ = writers.popFirst() }
      let writer =
        writers.first.flatMap { $0.revision == position.main ? $0 : nil } ?? RevisionAuthor()
      try space.restoreKeyValue(KeyValue(decoding: entry.value), at: position, by: writer)
    }
    try backup.forEachEntry(BackupSchema.meta) { entry in
      guard BackupSchema.compactions.contains(entry.key) else { return }
      space.compacted = max(space.compacted, BackupSchema.parseRevisionKey(entry.value)?.main ?? -1)
    }
    // A compaction may have removed the last revisions, if they were deletions.
    space.revision = max(last.main, space.compacted)
    if let missing = space.attachKeysToLeases() { throw .leaseMissing(missing.knownFields.lease) }
    return space
  }

  private mutating func restore(
    keelsonEntry entry: BoltEntry, into writers: inout Deque<RevisionAuthor>
  ) throws {
    var reader = KVFormatReader(entry.value)
    if entry.key == BackupSchema.roles {
      let revision = try reader.readVarint()
      let document = entry.value.dropFirst(reader.offset).detached
      certificateRoles = document.isEmpty ? nil : try CertificateRoles(parsing: document)
      certificateRolesRevision = Int64(min(revision, 1 << 61))
    } else if entry.key == BackupSchema.time {
      clusterMilliseconds = min(try reader.readVarint(), 1 << 61)
    } else if entry.key.hasPrefix(BackupSchema.revisionAuthorsPrefix) {
      while !reader.isAtEnd {
        writers.append(
          RevisionAuthor(
            revision: Int64(bitPattern: try reader.readVarint()),
            wall: WallTime(milliseconds: Int64(bitPattern: try reader.readVarint())),
            user: try reader.readLengthPrefixedBytes()))
      }
    }
  }

  private mutating func restore(lease entry: BoltEntry) throws {
    let (id, seconds) = try BackupSchema.decodeLease(entry.value)
    guard id != 0, seconds >= 0, !lessor.contains(id) else {
      throw BackupError.damaged(bucket: BackupSchema.leases.text)
    }
    lessor.grant(id, seconds: seconds, expiry: leaseExpiryTime(after: seconds))
  }

  private mutating func restoreKeyValue(
    _ pair: KeyValue, at position: (main: Int64, sub: Int, isTombstone: Bool),
    by writer: RevisionAuthor
  ) throws(BackupError) {
    let validRange = 1...position.main
    let isPut =
      pair.modRevision == position.main && validRange.contains(pair.createRevision)
      && validRange.contains(pair.version)
    guard (1...LogRecord.keyBytesMax).contains(pair.key.count), isPut || position.isTombstone else {
      throw .damaged(bucket: BackupSchema.keys.text)
    }
    appendImportedChange(pair, at: position, wall: writer.wall, user: writer.user)
  }

  /// Appends a change from another store, preserving its revision and version.
  mutating func appendImportedChange(
    _ pair: KeyValue, at position: (main: Int64, sub: Int, isTombstone: Bool), wall: WallTime,
    user: Bytes
  ) {
    let tombstoneFlag = position.isTombstone ? KeyTree.uncounted : 0
    let replaced = tree.set(pair.key, to: log.nextOrdinal | tombstoneFlag)
    let put = LogChange.Put(
      value: pair.value, createRevision: pair.createRevision, version: pair.version,
      lease: pair.lease)
    let change = LogChange(
      main: position.main, sub: position.sub, key: pair.key,
      previous: (replaced ?? 0) & ~KeyTree.uncounted, put: position.isTombstone ? nil : put)
    log.append(change, wall: wall, user: user)
  }

  /// Replaces the certificate roles directly. Use it only before a member starts serving this
  /// state.
  public mutating func setCertificateRoles(_ roles: CertificateRoles?) {
    certificateRoles = roles
    certificateRolesRevision = roles == nil ? 0 : certificateRolesRevision + 1
  }

  /// Makes this the initial state of a cluster with new members, after a restore or a loss of
  /// quorum.
  ///
  /// Clients may have seen revisions that this state lacks. It therefore skips the given number of
  /// revisions and marks all earlier ones as compacted, so that every watch ends and its client
  /// relists.
  public mutating func startNewCluster(
    with memberList: MemberList, skippingRevisions skipped: Int64
  ) {
    precondition((0...1 << 60).contains(skipped), "revisions have room to count on")
    installMemberList(memberList)
    guard skipped > 0 else { return }
    revision += skipped
    compacted = revision
  }
}
