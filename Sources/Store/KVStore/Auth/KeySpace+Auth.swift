import Base
import EtcdAPI

extension KeySpace {
  /// Returns a client's permissions, or nil if access control is disabled.
  func permissions(_ identity: ClientIdentity?) throws(KVError) -> Permissions? {
    guard certificateRoles != nil || auth.isEnabled else { return nil }
    guard let identity else { throw auth.isEnabled ? .auth(.userNameEmpty) : .permissionDenied }
    if let known = permissionCache[identity] { return known }
    let permissions = try computePermissions(identity)
    permissionCache[identity] = permissions
    return permissions
  }

  /// Computes a client's permissions. A client with a certificate role needs no etcd user, so
  /// enabling authentication does not affect Keelson's components. If such a client also sends a
  /// token, it gets only the permissions that both allow.
  private func computePermissions(_ identity: ClientIdentity) throws(KVError) -> Permissions {
    let certificatePermissions = identity.certificate.flatMap { certificate in
      certificateRoles.map { Permissions(certificate, under: $0) }
    }
    guard auth.isEnabled else {
      guard let certificatePermissions else { throw .permissionDenied }
      return certificatePermissions
    }
    let rolePermissions = certificatePermissions?.hasRole == true ? certificatePermissions : nil
    switch identity.user {
    case .token(let name, let revision):
      guard auth.user(named: name, tokenRevision: revision) != nil else {
        throw .auth(.invalidToken)
      }
      let userPermissions = Permissions(user: name.detached, in: auth)
      return rolePermissions.map(userPermissions.intersection) ?? userPermissions
    case .invalidToken: throw .auth(.invalidToken)
    case .certificate:
      return rolePermissions ?? Permissions(user: identity.commonName.detached, in: auth)
    case nil:
      if identity == .store { return .unrestricted }
      guard let rolePermissions else { throw .auth(.userNameEmpty) }
      return rolePermissions
    }
  }

  /// Returns the name under which the history records a client's writes.
  func writerName(_ identity: ClientIdentity?) -> Bytes {
    if auth.isEnabled, case .token(let name, _)? = identity?.user { return name }
    return identity?.commonName ?? Bytes()
  }

  /// Replaces the certificate roles. The new document takes effect with this log entry, including
  /// for open watches. An empty document disables certificate roles.
  mutating func applyCertificateRoles(
    _ command: KVCommand, _ writer: inout ResponseWriter
  ) throws(KVError) {
    try authorize(.administrator, command.identity)
    certificateRoles =
      command.body.isEmpty ? nil : try RequestValidator.decodeCertificateRoles(command.body)
    certificateRolesRevision += 1
    permissionCache.removeAll()
    cancelUnauthorizedWatches()
    writer.write(certificateRolesRevision, field: 2)
    writer.writeHeader(revision, field: 3)
  }

  // MARK: Checks

  func requireAccess(
    _ access: KeyAccessMode, _ range: KeyRange, _ permissions: Permissions
  ) throws(KVError) {
    if permissions.covers(range, access) { return }
    if access == .read && range.isSingle
      && !existingAccessGrantKeys(range.start, permissions).isEmpty
    {
      return
    }
    throw .permissionDenied
  }

  /// Returns the existing keys that grant the client read access to `key`; see `grants` in
  /// `CertificateRoles`.
  func existingAccessGrantKeys(_ key: Bytes, _ permissions: Permissions) -> [Bytes] {
    permissions.grantKeys(for: key).filter { currentRecordOrdinal(of: $0) != nil }
  }

  func checkPermission(_ request: RangeRequest, _ permissions: Permissions) throws(KVError) {
    try requireAccess(.read, KeyRange(key: request.key, rangeEnd: request.rangeEnd), permissions)
  }

  /// A put with a lease requires write access to all keys of the lease, because it can later delete
  /// them (etcd checkLeasePuts). prev_kv requires read access.
  func checkPermission(_ request: PutRequest, _ permissions: Permissions) throws(KVError) {
    let range = KeyRange(key: request.key, rangeEnd: Bytes())
    try requireAccess(.write, range, permissions)
    if request.prevKv { try requireAccess(.read, range, permissions) }
    if request.lease != 0, let lease = lessor[request.lease] {
      try checkAccessToKeys(of: lease, .write, permissions)
    }
  }

  func checkPermission(_ request: DeleteRangeRequest, _ permissions: Permissions) throws(KVError) {
    let range = KeyRange(key: request.key, rangeEnd: request.rangeEnd)
    try requireAccess(.write, range, permissions)
    if request.prevKv { try requireAccess(.read, range, permissions) }
  }

  /// Compares require read access. Both branches are checked, regardless of which runs.
  func checkPermission(_ request: TxnRequest, _ permissions: Permissions) throws(KVError) {
    var leases: Set<Int64> = []
    try checkPermission(request, permissions, checked: &leases)
  }

  /// Checks the keys of each lease once, however many puts use it.
  private func checkPermission(
    _ request: TxnRequest, _ permissions: Permissions, checked leases: inout Set<Int64>
  ) throws(KVError) {
    for compare in request.compare {
      try requireAccess(.read, KeyRange(key: compare.key, rangeEnd: compare.rangeEnd), permissions)
    }
    for branch in [request.success, request.failure] {
      for operation in branch {
        switch operation.request {
        case .range(let range): try checkPermission(range, permissions)
        case .put(var put):
          if put.lease != 0, !leases.insert(put.lease).inserted { put.lease = 0 }
          try checkPermission(put, permissions)
        case .deleteRange(let delete): try checkPermission(delete, permissions)
        case .txn(let nested): try checkPermission(nested, permissions, checked: &leases)
        case nil: break
        }
      }
    }
  }

  func checkAccessToKeys(
    of lease: Lease, _ access: KeyAccessMode, _ permissions: Permissions
  ) throws(KVError) {
    if permissions.isAdministrator { return }
    // Check the range that spans all keys of the lease first. All Kubernetes Events share a lease,
    // so checking each key on every put would be slow.
    if let bounds = lease.keyBounds, !bounds.upperBound.isEmpty,
      permissions.covers(
        KeyRange(key: bounds.lowerBound, rangeEnd: bounds.upperBound.successor), access)
    {
      return
    }
    // Every key fails with the same error, so the order does not matter.
    for key in lease.keys {
      try requireAccess(access, KeyRange(key: key, rangeEnd: Bytes()), permissions)
    }
  }
}
