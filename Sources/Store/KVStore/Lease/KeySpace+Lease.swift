public import Base
public import EtcdAPI

extension KeySpace {
  /// Returns the expiry, in cluster time, of a lease that is granted or renewed now.
  func leaseExpiryTime(after seconds: Int64) -> UInt64 {
    let (milliseconds, overflow) = UInt64(max(0, seconds)).multipliedReportingOverflow(by: 1000)
    let (expiry, sumOverflow) = clusterMilliseconds.addingReportingOverflow(milliseconds)
    return overflow || sumOverflow ? .max : expiry
  }

  mutating func applyLeaseGrant(
    _ command: KVCommand, _ writer: inout ResponseWriter
  ) throws(KVError) {
    let request: LeaseGrantRequest = try RequestValidator.decode(command.body)
    try authorize(.authenticated, command.identity)
    try rejectIfCorruptAlarm()
    try rejectIfNoSpaceAlarm()
    guard request.ttl <= RequestValidator.leaseTTLMax else { throw .leaseTTLTooLarge }
    // 0 is not a valid lease ID. The proposer must have assigned one.
    guard request.id != 0 else { throw .leaseNotFound }
    if lessor.contains(request.id) { throw .leaseExists }
    lessor.grant(request.id, seconds: request.ttl, expiry: leaseExpiryTime(after: request.ttl))
    counters.leasesGranted += 1
    writer.writeHeader(revision)
    writer.write(request.id, field: 2)
    writer.write(request.ttl, field: 3)
  }

  mutating func applyLeaseRevoke(
    _ command: KVCommand, _ writer: inout ResponseWriter
  ) throws(KVError) {
    let request: LeaseRevokeRequest = try RequestValidator.decode(command.body)
    let permissions = try permissions(command.identity)
    try rejectIfCorruptAlarm()
    guard let lease = lessor[request.id] else { throw .leaseNotFound }
    if let permissions { try checkAccessToKeys(of: lease, .write, permissions) }
    revoke(lease, startWrite(command))
    writer.writeHeader(revision)
  }

  /// Renews a lease. For an unknown lease, responds with TTL 0, as etcd's keep-alive stream does.
  mutating func applyLeaseRenew(
    _ command: KVCommand, _ writer: inout ResponseWriter
  ) throws(KVError) {
    let request: LeaseKeepAliveRequest = try RequestValidator.decode(command.body)
    let permissions = try permissions(command.identity)
    let lease = lessor[request.id]
    if let lease {
      if let permissions { try checkAccessToKeys(of: lease, .write, permissions) }
      lessor.renew(request.id, expiry: leaseExpiryTime(after: lease.grantedSeconds))
      counters.leasesRenewed += 1
      if configuration.plantedBug.is(.renewalIgnored) {
        lessor.renew(lease.id, expiry: lease.expiry)
      }
    }
    writer.writeHeader(revision)
    writer.write(request.id, field: 2)
    writer.write(lease?.grantedSeconds ?? 0, field: 3)
  }

  /// Expires the leases that are due at the batch's time, each in its own revision.
  ///
  /// The time must be strictly after the expiry, because cluster time is truncated to milliseconds
  /// and no lease may expire early.
  mutating func expireLeases() {
    while let lease = lessor.nextExpired(before: clusterMilliseconds) {
      revoke(lease, WriteContext(main: revision + 1, user: Bytes()))
      counters.leasesExpired += 1
    }
  }

  /// Deletes the lease's keys in key order, all in one revision.
  private mutating func revoke(_ lease: Lease, _ context: WriteContext) {
    var write = context
    for key in lease.sortedKeys where damagedSegment == nil {
      guard let ordinal = currentRecordOrdinal(of: key), let record = log.record(ordinal)
      else { preconditionFailure("a lease holds a key that is not there") }
      deleteKey(record, &write)
    }
    lessor.remove(lease.id)
    counters.leasesRevoked += 1
    commit(write)
  }

  // MARK: Reads

  /// `clusterMilliseconds` is the leader's current cluster time. TTL -1 means that the lease does
  /// not exist.
  public func writeLeaseTimeToLiveResponse(
    _ request: LeaseTimeToLiveRequest, identity: ClientIdentity?, clusterMilliseconds now: UInt64,
    header: ResponseHeader, into buffer: inout ByteBuffer
  ) throws(KVError) {
    let permissions = try permissions(identity)
    let lease = lessor[request.id]
    if request.keys, let lease, let permissions {
      try checkAccessToKeys(of: lease, .read, permissions)
    }
    writeResponse(header, into: &buffer) { writer in
      writer.writeHeader(revision)
      writer.write(request.id, field: 2)
      guard let lease else { return writer.write(-1, field: 3) }
      let remainingSeconds = lease.expiry > now ? (lease.expiry - now) / 1000 : 0
      writer.write(Int64(clamping: remainingSeconds), field: 3)
      writer.write(lease.grantedSeconds, field: 4)
      if request.keys { for key in lease.sortedKeys { writer.write(bytes: key, field: 5) } }
    }
  }

  /// Writes a LeaseLeasesResponse, sorted by expiry.
  public func writeLeaseListResponse(
    identity: ClientIdentity?, header: ResponseHeader, into buffer: inout ByteBuffer
  ) throws(KVError) {
    if let permissions = try permissions(identity), permissions.userName != nil {
      for lease in lessor.sorted { try checkAccessToKeys(of: lease, .read, permissions) }
    }
    writeResponse(header, into: &buffer) { writer in
      writer.writeHeader(revision)
      for lease in lessor.sorted {
        writer.write(message: LeaseStatus(id: lease.id), field: 2)
      }
    }
  }
}
