import Base
import EtcdAPI
import KVStore
import Protobuf
import Raft

extension StoreMember {
  mutating func handleClientEvent(_ event: ClientEvent) {
    switch event {
    case .request(let origin, let method, let identity, let body):
      handleRequest(origin, method, identity, body)
    case .halfClosed(let origin, let method):
      // As in etcd, a watch continues after the client has sent its last request.
      if method == .leaseKeepAlive { keepAlives.halfClose(origin, into: &output) }
    case .closed(let origin):
      keepAlives.removeStream(origin)
      catchUp.dropWatches(of: origin)
      closeWatches(origin)
      if !lockCalls.isEmpty { abandonLockCall(origin) }
      if ranges.count > 0 { ranges.cancelRange(origin, in: &keySpace) }
      hashes.cancelHash(origin)
      backups.cancelBackup(origin)
    case .congested(let origin): setCongested(origin, true)
    case .writable(let origin): setCongested(origin, false)
    }
  }

  private mutating func setCongested(_ origin: RequestOrigin, _ isCongested: Bool) {
    if let stream = watchStreams.id(of: origin) {
      keySpace.setCongested(stream: stream, isCongested)
    }
    backups.setCongested(origin, since: isCongested ? now.instant : nil)
    ranges.setCongested(origin, isCongested)
  }

  /// Validates a request and queues it, or rejects it.
  private mutating func handleRequest(
    _ origin: RequestOrigin, _ method: RPCMethod, _ identity: ClientIdentity?, _ body: Bytes
  ) {
    // Allow extra bytes for an import request, which must hold etcd's largest put plus its revision
    // numbers.
    let allowance = method == .importApply ? 1 << 10 : 0
    guard body.count <= configuration.limits.requestBytesMax + allowance else {
      return rejectRequest(origin, method, .requestTooLarge)
    }
    // Reject requests until the certificate roles are applied, because the store would otherwise
    // allow everything.
    guard !lacksCertificateRoles, !awaitsInitialHashCheck || method == .status else {
      return rejectRequest(origin, method, .noLeader)
    }
    if isFull, method != .status { return rejectRequest(origin, method, .tooManyRequests) }
    do throws(KVError) { try dispatchRequest(origin, method, identity, body) } catch {
      rejectRequest(origin, method, error.status)
    }
  }

  private mutating func rejectRequest(
    _ origin: RequestOrigin, _ method: RPCMethod, _ status: EtcdStatus
  ) {
    if method == .watch { return endWatches(origin, status) }
    if method == .leaseKeepAlive { return keepAlives.end(origin, status, into: &output) }
    output.endCall(origin, status)
  }

  private mutating func dispatchRequest(
    _ origin: RequestOrigin, _ method: RPCMethod, _ identity: ClientIdentity?, _ body: Bytes
  ) throws(KVError) {
    switch method {
    case .range, .rangeStream: try handleRange(origin, method, identity, body)
    case .put:
      _ = try RequestValidator.decodeValidPut(body)
      try proposePut(.put, body, identity, for: .unary(origin))
    case .deleteRange:
      _ = try RequestValidator.decodeValidDeleteRange(body)
      propose(.deleteRange, body, identity, for: .unary(origin))
    case .transaction: try handleTransaction(origin, identity, body)
    case .compact:
      _ = try RequestValidator.decode(body, as: CompactionRequest.self)
      propose(.compact, body, identity, for: .unary(origin))
    case .watch:
      guard !catchUp.isComplete else { return try handleWatch(origin, identity, body) }
      catchUp.hold(StartupCatchUp.HeldWatch(origin: origin, identity: identity, body: body))
    case .leaseGrant:
      let request = try RequestValidator.prepareLeaseGrant(
        body, ttlMin: configuration.limits.leaseSecondsMin, chosenID: unusedLeaseID())
      try proposePut(.leaseGrant, request.encoded, identity, for: .unary(origin))
    case .leaseRevoke:
      _ = try RequestValidator.decode(body, as: LeaseRevokeRequest.self)
      propose(.leaseRevoke, body, identity, for: .unary(origin))
    case .leaseKeepAlive:
      _ = try RequestValidator.decode(body, as: LeaseKeepAliveRequest.self)
      keepAlives.addRenewal(for: origin)
      propose(.leaseRenew, body, identity, for: .keepAlive(origin))
    case .leaseTimeToLive:
      enqueueRead(.leaseTimeToLive(try RequestValidator.decode(body)), origin, identity)
    case .leaseLeases: enqueueRead(.leases, origin, identity)
    case .memberList:
      let request: MemberListRequest = try RequestValidator.decode(body)
      enqueueRead(.members, origin, identity, isSerializable: !request.linearizable)
    case .memberAdd, .memberRemove, .memberUpdate, .memberPromote:
      try handleMemberChange(origin, method, identity, body)
    case .moveLeader: try handleMoveLeader(origin, identity, body)
    case .alarm:
      let request = try RequestValidator.decode(body, as: AlarmRequest.self)
      guard request.action != .get else { return enqueueRead(.alarms(request), origin, identity) }
      propose(.alarm, body, identity, for: .unary(origin))
    case .status: enqueueRead(.status, origin, identity, isSerializable: true)
    case .hash: enqueueRead(.hash, origin, identity, isSerializable: true)
    case .hashKV:
      let query = WaitingRead.Query.hashKV(try RequestValidator.decode(body))
      enqueueRead(query, origin, identity, isSerializable: true)
    case .snapshot: enqueueRead(.backup, origin, identity, isSerializable: true)
    case .defragment: enqueueRead(.defragment, origin, identity, isSerializable: true)
    case .downgrade: enqueueRead(.downgrade(try RequestValidator.decode(body)), origin, identity)
    case .certificateRolesGet: enqueueRead(.certificateRoles, origin, identity)
    case .certificateRolesApply:
      let request = try RequestValidator.decode(body, as: CertificateRolesApplyRequest.self)
      _ = try RequestValidator.decodeCertificateRoles(request.document)
      propose(.certificateRoles, request.document, identity, for: .unary(origin))
    case .importApply:
      try keySpace.authorize(.administrator, identity)
      guard isSupportedByAllMembers(.importing) else { return endCall(.unary(origin), .notCapable) }
      try proposePut(.importing, body, identity, for: .unary(origin))
    case .authEnable, .authDisable, .authStatus, .authenticate, .userAdd, .userGet, .userList,
      .userDelete, .userChangePassword, .userGrantRole, .userRevokeRole, .roleAdd, .roleGet,
      .roleList, .roleDelete, .roleGrantPermission, .roleRevokePermission:
      try handleAuthRequest(origin, method, identity, body)
    case .lock, .unlock, .campaign, .proclaim, .leader, .observe, .resign:
      try handleLockCall(origin, method, identity, body)
    }
  }

  private mutating func handleRange(
    _ origin: RequestOrigin, _ method: RPCMethod, _ identity: ClientIdentity?, _ body: Bytes
  ) throws(KVError) {
    let request = try RequestValidator.decodeValidRange(body)
    counters.ranges += 1
    let query = method == .range ? WaitingRead.Query(request) : .rangeStream(request)
    enqueueRead(query, origin, identity, isSerializable: request.serializable)
  }

  private mutating func handleTransaction(
    _ origin: RequestOrigin, _ identity: ClientIdentity?, _ body: Bytes
  ) throws(KVError) {
    let request = try RequestValidator.decodeValidTransaction(
      body, operationsMax: configuration.limits.transactionOperationsMax)
    try keySpace.checkScanLimit(of: request)
    if request.isReadOnly {
      enqueueRead(.transaction(request), origin, identity, isSerializable: request.isSerializable)
    } else if request.mayPut {
      try proposePut(.transaction, body, identity, for: .unary(origin), transaction: request)
    } else {
      propose(.transaction, body, identity, for: .unary(origin))
    }
  }

  /// Returns a random positive ID, which another lease is very unlikely to have.
  mutating func unusedLeaseID() -> Int64 { Int64(bitPattern: random.next() >> 1 | 1) }

  mutating func enqueueRead(
    _ query: WaitingRead.Query, _ origin: RequestOrigin, _ identity: ClientIdentity?,
    isSerializable: Bool = false
  ) {
    let read = WaitingRead(
      origin: origin, identity: identity, query: query, deadline: requestDeadline)
    if !isSerializable {
      reads.addLinearizable(read)
    } else if catchUp.isComplete || canServeBeforeCatchUp(query) {
      reads.addSerializable(read)
    } else {
      catchUp.hold(read)
    }
  }
}
