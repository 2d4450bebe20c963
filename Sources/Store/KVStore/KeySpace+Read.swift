public import Base
public import EtcdAPI

/// Reads of the applied state. Each appends a complete response message to the buffer, or throws
/// and writes nothing.
extension KeySpace {
  func writeResponse(
    _ header: ResponseHeader, into buffer: inout ByteBuffer, _ body: (inout ResponseWriter) -> Void
  ) {
    var writer = ResponseWriter(header)
    swap(&writer.buffer, &buffer)
    body(&writer)
    swap(&writer.buffer, &buffer)
  }

  /// Serves a Range request that `RequestValidator.decodeValidRange` has validated.
  public func writeRangeResponse(
    _ request: RangeRequest, identity: ClientIdentity?, header: ResponseHeader,
    into buffer: inout ByteBuffer
  ) throws(KVError) {
    if let permissions = try permissions(identity) { try checkPermission(request, permissions) }
    let revision = try resolveReadRevision(request, current: self.revision)
    writeResponse(header, into: &buffer) { writer in
      writeRangeFromLog(request, at: revision, current: self.revision, &writer, .full)
    }
  }

  /// Serves a read-only Txn that `RequestValidator.decodeValidTransaction` has validated.
  public func writeReadOnlyTxnResponse(
    _ request: TxnRequest, identity: ClientIdentity?, header: ResponseHeader,
    into buffer: inout ByteBuffer
  ) throws(KVError) {
    precondition(request.isReadOnly, "a Txn that may write goes through the log")
    if let permissions = try permissions(identity) { try checkPermission(request, permissions) }
    let path = selectBranches(request)
    try checkCanApply(path)
    let start = buffer.count
    var isTooLarge = false
    writeResponse(header, into: &buffer) { writer in
      writer.startTransaction()
      executeReadOnlyTransaction(path, &writer)
      isTooLarge = writer.isTooLarge
    }
    guard isTooLarge else { return }
    buffer.truncate(to: start)
    throw .responseTooLarge
  }

  /// Writes an AlarmResponse for the action GET. `local` holds alarms that are not replicated.
  public func writeAlarmResponse(
    _ request: AlarmRequest, adding local: [AlarmMember] = [], identity: ClientIdentity?,
    header: ResponseHeader,
    into buffer: inout ByteBuffer
  ) throws(KVError) {
    try authorize(.authenticated, identity)
    writeResponse(header, into: &buffer) { writer in
      writer.writeHeader(revision)
      for alarm in alarmMembers + local where request.alarm == .none || alarm.alarm == request.alarm
      {
        writer.write(message: alarm, field: 2)
      }
    }
  }

  /// Checks a privilege that is not tied to a key.
  public func authorize(_ level: PrivilegeLevel, _ identity: ClientIdentity?) throws(KVError) {
    guard let permissions = try permissions(identity) else { return }
    switch level {
    case .authenticated: return
    case .rootUserOrCertificate:
      if permissions.userName != nil, !permissions.isAdministrator { throw .permissionDenied }
    case .administrator: if !permissions.isAdministrator { throw .permissionDenied }
    }
  }

  /// Writes the certificate roles document. Requires the administrator role.
  public func writeCertificateRolesResponse(
    identity: ClientIdentity?, header: ResponseHeader, into buffer: inout ByteBuffer
  ) throws(KVError) {
    try authorize(.administrator, identity)
    let response = CertificateRolesGetResponse(
      header: nil, document: certificateRoles?.document ?? Bytes(),
      revision: certificateRolesRevision)
    writeResponse(header, into: &buffer) { writer in
      response.encode(into: &writer.buffer)
      var responseHeader = header
      responseHeader.revision = revision
      writer.write(message: responseHeader, field: 3)
    }
  }
}

/// The privilege that a request needs, independent of any key.
public enum PrivilegeLevel: Sendable {
  /// Any user or, if certificate roles are enabled, any client certificate.
  case authenticated
  /// A user with the role `root` or, if certificate roles are enabled, any client certificate.
  case rootUserOrCertificate
  /// A user with the role `root`, or a client certificate with the organization (O) `root`.
  case administrator
}
