import Base
import EtcdAPI
import KVStore
import Protobuf
import WAL

/// The Lock and Election services. They use ordinary transactions, reads and watches with the
/// caller's identity, so permissions apply.
extension StoreMember {
  mutating func handleLockCall(
    _ origin: RequestOrigin, _ method: RPCMethod, _ identity: ClientIdentity?, _ body: Bytes
  ) throws(KVError) {
    var call = LockCall(method: method, identity: identity)
    var write: TxnRequest?
    if method == .lock || method == .campaign {
      // A LockRequest is a CampaignRequest without the value.
      let request: CampaignRequest = try RequestValidator.decode(body)
      (call.queue, call.lease) = (LockQueue(name: Bytes(request.name.array)), request.lease)
      if method == .campaign { call.value = Bytes(request.value.array) }
    } else if method == .unlock {
      let request: UnlockRequest = try RequestValidator.decode(body)
      write = LockQueue.deleteTransaction(request.key, createRevision: nil)
    } else if method == .proclaim || method == .resign {
      // A ResignRequest is a ProclaimRequest without the value.
      let request: ProclaimRequest = try RequestValidator.decode(body)
      guard let leader = request.leader else { return output.endCall(origin, .leaderKeyMissing) }
      write =
        method == .proclaim
        ? LockQueue.proclaimTransaction(request.value, as: leader)
        : LockQueue.deleteTransaction(leader.key, createRevision: leader.rev)
    } else {
      let request: LeaderRequest = try RequestValidator.decode(body)
      call.queue = LockQueue(name: Bytes(request.name.array))
    }
    lockCalls[origin] = call
    continueLockCall(origin) { (member, call) throws(KVError) in
      if let write { return try member.propose(write, in: .writing, for: origin) }
      guard method == .lock || method == .campaign else {
        return member.enqueueRead(.lockQueue, origin, identity)
      }
      try call.lease == 0 ? member.grantLease(for: origin) : member.joinLockQueue(call, for: origin)
    }
  }

  /// Runs `step` for a Lock or Election call that is still open, and fails the call if it throws.
  mutating func continueLockCall(
    _ origin: RequestOrigin, _ step: (inout StoreMember, LockCall) throws(KVError) -> Void
  ) {
    guard let call = lockCalls[origin] else { return }
    do throws(KVError) {
      try step(&self, call)
    } catch {
      failLockCall(origin, error.status)
    }
  }

  // MARK: - Writes

  private mutating func grantLease(for origin: RequestOrigin) throws(KVError) {
    let request = LeaseGrantRequest(ttl: LockCall.leaseSeconds, id: unusedLeaseID())
    lockCalls[origin]?.lease = request.id
    lockCalls[origin]?.phase = .granting
    try proposePut(.leaseGrant, request.encoded, lockCalls[origin]?.identity, for: .lock(origin))
  }

  private mutating func joinLockQueue(_ call: LockCall, for origin: RequestOrigin) throws(KVError) {
    try propose(
      call.queue.enqueueTransaction(lease: call.lease, value: call.value), in: .joining, for: origin
    )
  }

  private mutating func propose(
    _ request: TxnRequest, in phase: LockCall.Phase, for origin: RequestOrigin
  ) throws(KVError) {
    let (body, identity) = (request.encoded, lockCalls[origin]?.identity)
    _ = try RequestValidator.decodeValidTransaction(body, operationsMax: .max)
    guard body.count <= configuration.limits.requestBytesMax else {
      return failLockCall(origin, .requestTooLarge)
    }
    lockCalls[origin]?.phase = phase
    guard request.mayPut else { return propose(.transaction, body, identity, for: .lock(origin)) }
    try proposePut(.transaction, body, identity, for: .lock(origin))
  }

  /// Continues a call whose write was applied.
  mutating func handleLockWriteApplied(_ response: Bytes, for origin: RequestOrigin) {
    continueLockCall(origin) { (member, call) throws(KVError) in
      guard call.phase != .granting else {
        member.lockCalls[origin]?.ownsLease = true
        return try call.isAbandoned
          ? member.leaveLockQueue(origin) : member.joinLockQueue(call, for: origin)
      }
      let result: TxnResponse = try RequestValidator.decode(response)
      guard call.phase == .joining else {
        guard result.succeeded || call.method != .proclaim else {
          return member.failLockCall(origin, .notElectionLeader)
        }
        // The responses of Unlock, Proclaim and Resign have only a header.
        return member.finishLockCall(origin, with: UnlockResponse(header: result.header))
      }
      var createRevision = result.header?.revision
      if case .range(let existing)? = result.responses.first?.response {
        createRevision = existing.kvs.first?.createRevision
      }
      member.lockCalls[origin]?.createRevision = createRevision
      if call.isAbandoned { return member.leaveLockQueue(origin) }
      member.lockCalls[origin]?.phase = .checking
      // A serializable read suffices, because the applied state includes this call's own write.
      member.enqueueRead(.lockQueue, origin, call.identity, isSerializable: true)
    }
  }

  // MARK: - Waiting

  /// Reads the lock's keys for a call, once its queued read can be served.
  mutating func checkLockQueue(for origin: RequestOrigin) {
    continueLockCall(origin) { (member, call) throws(KVError) in
      guard let createRevision = call.createRevision else {
        return try member.readElectionLeader(call, for: origin)
      }
      guard
        try member.readFirstKey(RangeRequest(key: call.key), for: call)?.createRevision
          == createRevision
      else {
        return member.failLockCall(
          origin, call.method == .lock ? .sessionExpired : .notElectionLeader)
      }
      if let predecessor = try member.readFirstKey(
        call.queue.predecessorRequest(of: createRevision), for: call)
      {
        member.lockCalls[origin]?.phase = .waiting
        let watch = WatchCreateRequest(key: predecessor.key, filters: [.noput])
        return member.openLockWatch(watch, for: origin, as: call.identity)
      }
      let header = member.header
      guard call.method == .campaign else {
        return member.finishLockCall(origin, with: LockResponse(header: header, key: call.key))
      }
      let leader = LeaderKey(
        name: call.queue.name, key: call.key, rev: createRevision, lease: call.lease)
      member.finishLockCall(origin, with: CampaignResponse(header: header, leader: leader))
    }
  }

  /// Returns the first key of a range in the applied state.
  func readFirstKey(_ request: RangeRequest, for call: LockCall) throws(KVError) -> KeyValue? {
    var buffer = ByteBuffer()
    try keySpace.writeRangeResponse(request, identity: call.identity, header: header, into: &buffer)
    return try RequestValidator.decode(buffer.take(), as: RangeResponse.self).kvs.first
  }

  /// Continues a call whose watch has a response.
  mutating func handleLockWatchResponse(_ bytes: Bytes, for origin: RequestOrigin) {
    continueLockCall(origin) { (member, call) throws(KVError) in
      let response: WatchResponse = try RequestValidator.decode(bytes)
      guard response.canceled || !response.events.isEmpty else { return }
      guard call.phase == .waiting else {
        return try member.sendLeaderChanges(response, for: origin)
      }
      member.closeWatches(origin)
      member.lockCalls[origin]?.phase = .checking
      if member.configuration.wal.plantedBug.is(.lockGrantedEarly) {
        let response = LockResponse(header: member.header, key: call.key)
        return member.finishLockCall(origin, with: response)
      }
      // Use a linearizable read, because this member may not yet have applied the expiry or
      // revocation of the caller's lease.
      member.enqueueRead(.lockQueue, origin, call.identity)
    }
  }

  // MARK: - Ending a call

  mutating func finishLockCall(_ origin: RequestOrigin, with response: some ProtobufMessage) {
    lockCalls[origin] = nil
    output.respond(to: origin, with: response)
  }

  mutating func failLockCall(_ origin: RequestOrigin, _ status: EtcdStatus) {
    guard lockCalls[origin] != nil else { return }
    output.endCall(origin, status.forLockService)
    leaveLockQueue(origin)
  }

  /// Handles a disconnected client. If a write is pending, the key or lease that it creates is
  /// removed after the write is applied.
  mutating func abandonLockCall(_ origin: RequestOrigin) {
    guard let call = lockCalls[origin] else { return }
    guard call.phase == .granting || call.phase == .joining else { return leaveLockQueue(origin) }
    lockCalls[origin]?.isAbandoned = true
  }

  /// Ends a call without the lock, and removes its key so that it does not block others.
  private mutating func leaveLockQueue(_ origin: RequestOrigin) {
    guard let call = lockCalls.removeValue(forKey: origin) else { return }
    closeWatches(origin)
    if call.ownsLease {
      propose(.leaseRevoke, LeaseRevokeRequest(id: call.lease).encoded, call.identity, for: .system)
    } else if let createRevision = call.createRevision {
      let request = call.queue.dequeueTransaction(call.key, createRevision: createRevision)
      propose(.transaction, request.encoded, call.identity, for: .system)
    }
  }
}
