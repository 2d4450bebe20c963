public import Base
public import EtcdAPI

/// Reads at the applied state. Each writes a whole response message to the buffer's end, or throws
/// and writes nothing.
extension KeySpace {
  func answer(
    _ header: ResponseHeader, into buffer: inout ByteBuffer, _ body: (inout AnswerWriter) -> Void
  ) {
    var writer = AnswerWriter(header)
    swap(&writer.buffer, &buffer)
    body(&writer)
    swap(&writer.buffer, &buffer)
  }

  /// Writes a RangeResponse. The request was checked by `RequestCheck.range`.
  public func range(
    _ request: RangeRequest, identity: ClientIdentity?, header: ResponseHeader,
    into buffer: inout ByteBuffer
  ) throws(KVError) {
    if let permissions = try permissions(identity) { try check(request, permissions) }
    let revision = try readRevision(request, current: self.revision)
    answer(header, into: &buffer) { writer in
      answerRange(request, at: revision, current: self.revision, &writer, .whole)
    }
  }

  /// Writes the TxnResponse of a Txn that only reads. It was checked by `RequestCheck.transaction`.
  public func readOnlyTransaction(
    _ request: TxnRequest, identity: ClientIdentity?, header: ResponseHeader,
    into buffer: inout ByteBuffer
  ) throws(KVError) {
    precondition(request.isReadOnly, "a Txn that may write goes through the log")
    if let permissions = try permissions(identity) { try check(request, permissions) }
    let path = resolve(request)
    try precheck(path)
    answer(header, into: &buffer) { writer in read(path, &writer) }
  }

  /// Writes an AlarmResponse for the action GET.
  public func alarms(
    _ request: AlarmRequest, identity: ClientIdentity?, header: ResponseHeader,
    into buffer: inout ByteBuffer
  ) throws(KVError) {
    try authorize(.authenticated, identity)
    answer(header, into: &buffer) { writer in
      writer.writeHeader(revision)
      for alarm in alarmMembers where request.alarm == .none || alarm.alarm == request.alarm {
        writer.write(message: alarm, field: 2)
      }
    }
  }

  /// Writes a HashKVResponse: etcd's checksum over the history up to a revision (0: now), equal
  /// on all members whatever each has physically removed.
  public func hashKV(
    _ request: HashKVRequest, identity: ClientIdentity?, header: ResponseHeader,
    into buffer: inout ByteBuffer
  ) throws(KVError) {
    try authorize(.authenticated, identity)
    let (hash, hashed) = try hash(at: request.revision)
    answer(header, into: &buffer) { writer in
      writer.writeHeader(revision)
      writer.write(Int64(hash), field: 2)
      writer.write(compacted, field: 3)
      writer.write(hashed, field: 4)
    }
  }

  /// Writes a HashResponse: a checksum over the whole state, leases, alarms, roles and members' own
  /// words included; for the administrator. As etcd's, it is to be compared between members that
  /// have applied the same, and with nothing else.
  public func hashWhole(
    identity: ClientIdentity?, header: ResponseHeader, into buffer: inout ByteBuffer
  ) throws(KVError) {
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
    var whole = ByteBuffer()
    whole.write(littleEndian: try hash(at: 0).hash)
    whole.write(rest.encode())
    let checksum = CRC32C.checksum(whole.take())
    answer(header, into: &buffer) { writer in
      writer.writeHeader(revision)
      writer.write(Int64(checksum), field: 2)
    }
  }

  /// The hash of the key space up to `revision` (0: now), and the revision that was hashed.
  public func hash(at revision: Int64) throws(KVError) -> (hash: UInt32, revision: Int64) {
    if revision > self.revision { throw .futureRevision }
    if revision > 0 && revision < compacted { throw .compacted }
    let through = revision > 0 ? revision : self.revision
    // Of the records up to the compaction, etcd hashes only those that are still their key's
    // current value. If no key exists any more, it hashes all that the compaction has kept.
    let all = KeyRange(key: Bytes([0]), rangeEnd: Bytes([0]))
    let current = count(all, at: through, current: self.revision) > 0 ? through : compacted
    var checksum = CRC32C()
    checksum.update(BackupSchema.keys)
    for segment in log.segments {
      for slot in 0..<segment.count {
        let record = segment.record(slot)
        if record.main > through { break }
        let superseded = segment.superseded[slot]
        let isCurrent = !record.isTombstone && (superseded == 0 || superseded > current)
        guard record.main > compacted || isCurrent else { continue }
        checksum.update(BackupSchema.key(of: record))
        record.memory.update(&checksum, with: BackupSchema.value(of: record))
      }
    }
    return (checksum.value, through)
  }

  /// Asks for a permission that no key stands for.
  public func authorize(
    _ level: AuthorityLevel, _ identity: ClientIdentity?
  ) throws(KVError) {
    guard let permissions = try permissions(identity) else { return }
    switch level {
    case .authenticated: return
    case .administrator: if !permissions.isAdministrator { throw .permissionDenied }
    }
  }

  /// Writes a CertificateRolesGetResponse; for the administrator.
  public func certificateRolesGet(
    identity: ClientIdentity?, header: ResponseHeader, into buffer: inout ByteBuffer
  ) throws(KVError) {
    try authorize(.administrator, identity)
    let response = CertificateRolesGetResponse(
      header: nil, document: certificateRoles?.document ?? Bytes(),
      revision: certificateRolesRevision)
    answer(header, into: &buffer) { writer in
      response.encode(into: &writer.buffer)
      var whole = header
      whole.revision = revision
      writer.write(message: whole, field: 3)
    }
  }
}

/// What a request needs that no single key stands for.
public enum AuthorityLevel: Sendable {
  /// Any client certificate, where certificate roles are in force.
  case authenticated
  /// O `root`.
  case administrator
}
