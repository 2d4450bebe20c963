import Base
import EtcdAPI
import KVStore
import Protobuf
import Raft

extension StoreMember {
  mutating func startReadRounds() {
    while raft.leader != nil, let context = reads.startRound() { stepRaft(.read(context)) }
  }

  /// Serves the reads that are ready at the applied index, up to `MemberLimits.readBytesPerStep`.
  mutating func serveReads() {
    let start = output.reply.buffer.count
    ranges.resetKeyBudget()
    var servedCount = 0
    while output.reply.buffer.count - start < configuration.limits.readBytesPerStep,
      ranges.hasKeyBudget, let read = reads.next(applied: applied.index)
    {
      if servedCount.isMultiple(of: KeySpace.prefetchedKeysMax) {
        keySpace.prefetch(reads.nextKeys(countMax: KeySpace.prefetchedKeysMax))
      }
      servedCount += 1
      switch read.query {
      case .key(let key):
        counters.rangesServed += 1
        serveRange(read, RangeRequest(key: key))
      case .range(let request):
        counters.rangesServed += 1
        serveRange(read, request)
      case .rangeStream(let request): serveRange(read, request)
      case .lockQueue: checkLockQueue(for: read.origin)
      default: serveRead(read)
      }
    }
    if ranges.hasWork { ranges.continueRanges(reading: &keySpace, header: header, into: &output) }
  }

  /// Serves a single-key or count-only range immediately, and any other range in slices.
  private mutating func serveRange(_ read: WaitingRead, _ request: RangeRequest) {
    guard request.rangeEnd.isEmpty || request.countOnly else {
      return ranges.add((read, request), reading: &keySpace, header: header, into: &output)
    }
    let start = output.reply.buffer.count
    do throws(KVError) {
      guard case .rangeStream = read.query else {
        try keySpace.writeRangeResponse(
          request, identity: read.identity, header: header, into: &output.reply.buffer)
        return output.respond(to: read.origin, from: start)
      }
      var response = ByteBuffer()
      try keySpace.writeRangeResponse(
        request, identity: read.identity, header: header, into: &response)
      output.reply.buffer.write(bytes: response.take(), field: 1)
      output.reply.items.append(.message(read.origin, bytes: start..<output.reply.buffer.count))
      output.endCall(read.origin, .ok)
    } catch {
      output.endCall(read.origin, error.status)
    }
  }

  private mutating func serveRead(_ read: WaitingRead) {
    let start = output.reply.buffer.count
    let header = self.header
    do throws(KVError) {
      switch read.query {
      case .key, .range, .rangeStream, .lockQueue:
        preconditionFailure("these requests are handled elsewhere")
      case .transaction(let request):
        counters.readOnlyTransactions += 1
        try keySpace.writeReadOnlyTxnResponse(
          request, identity: read.identity, header: header, into: &output.reply.buffer)
      case .leaseTimeToLive(let request):
        try keySpace.writeLeaseTimeToLiveResponse(
          request, identity: read.identity, clusterMilliseconds: estimatedMilliseconds,
          header: header, into: &output.reply.buffer)
      case .leases:
        try keySpace.writeLeaseListResponse(
          identity: read.identity, header: header, into: &output.reply.buffer)
      case .alarms(let request):
        // Fail while the disk or commits are stalled. etcd lists alarms through its Raft log, and
        // `etcdctl endpoint health` relies on that to detect a stall.
        if let stall = stalls.stall { return output.endCall(read.origin, stall.status) }
        try keySpace.writeAlarmResponse(
          request, adding: peerAlarms, identity: read.identity, header: header,
          into: &output.reply.buffer)
      case .members:
        memberListResponse.encode(into: &output.reply.buffer)
      case .certificateRoles:
        try keySpace.writeCertificateRolesResponse(
          identity: read.identity, header: header, into: &output.reply.buffer)
      case .hashKV(let request):
        return hashes.add(
          try keySpace.startHashKV(request, identity: read.identity), for: read.origin)
      case .hash:
        return hashes.add(try keySpace.startHash(identity: read.identity), for: read.origin)
      case .backup:
        guard !backups.isFull else { return output.endCall(read.origin, .tooManyRequests) }
        return backups.add(try keySpace.startBackup(identity: read.identity), for: read.origin)
      case .auth(let query):
        try keySpace.writeAuthResponse(
          query, identity: read.identity, header: header, into: &output.reply.buffer)
      case .authenticate(let request): return try startAuthentication(request, for: read.origin)
      case .password(let job): return try startPasswordHashing(job, for: read)
      case .downgrade(let request):
        try keySpace.authorize(.administrator, read.identity)
        return output.endCall(read.origin, request.errorStatus)
      case .status:
        if keySpace.isAuthEnabled { try keySpace.authorize(.authenticated, read.identity) }
        statusResponse(header).encode(into: &output.reply.buffer)
      case .defragment:
        try keySpace.startDefragmentation(identity: read.identity)
        return defragmenting.append(read.origin)
      }
      output.respond(to: read.origin, from: start)
    } catch {
      output.reply.buffer.truncate(to: start)
      output.endCall(read.origin, error.status)
    }
  }

  /// An estimate of the current cluster time: the last applied time, plus the time since then if
  /// there is a leader.
  private var estimatedMilliseconds: UInt64 {
    let base = keySpace.clusterMilliseconds
    guard raft.leader != nil else { return base }
    let elapsed = UInt64(max(0, (now.instant - appliedAt).milliseconds))
    let (sum, isOverflow) = base.addingReportingOverflow(elapsed)
    return isOverflow ? .max : sum
  }

  private func statusResponse(_ header: ResponseHeader) -> StatusResponse {
    var response = StatusResponse()
    response.header = header
    response.version = configuration.version
    response.dbSize = Int64(clamping: keySpace.sizeBytes)
    response.dbSizeInUse = response.dbSize
    response.dbSizeQuota = Int64(clamping: configuration.limits.quotaBytes)
    response.leader = raft.leader?.value ?? 0
    response.raftIndex = raft.commitIndex.value
    response.raftTerm = raft.term.value
    response.raftAppliedIndex = applied.index.value
    response.isLearner = isLearner
    response.storageVersion = configuration.storageVersion
    response.downgradeInfo = DowngradeInfo()
    if raft.leader == nil { response.errors.append(EtcdStatus.noLeader.text) }
    if let stall = stalls.stall { response.errors.append(stall.status.text) }
    response.errors += (keySpace.alarms + peerAlarms).map {
      "memberID:\($0.memberID) alarm:\($0.alarm.name) "
    }
    return response
  }
}

extension DowngradeRequest {
  /// The error for this request. Downgrades are not supported, so none is ever in progress.
  fileprivate var errorStatus: EtcdStatus {
    if action == .cancel { return .noDowngradeInProgress }
    let parts = version.split(byte: ".", omittingEmptySubsequences: false)
    guard (2...3).contains(parts.count), parts.prefix(2).allSatisfy({ UInt32($0) != nil }) else {
      return .wrongDowngradeVersionFormat
    }
    return .invalidDowngradeVersion
  }
}
