import Base
public import EtcdAPI
import KVStore
import Protobuf
import Raft

extension StoreMember {
  /// Applies committed entries in order, up to `MemberLimits.appliedBytesPerStep`.
  mutating func applyCommitted() {
    // While a long deletion is in progress, apply no further entries, so that waiting reads can be
    // served as soon as the deletion ends.
    guard !keySpace.isApplying else { return apply(batch: nil) }
    var bytes = 0
    while applied.index < raft.commitIndex, bytes < configuration.limits.appliedBytesPerStep {
      // Fetch only a few entries at a time, because there is usually just one.
      let last = min(raft.commitIndex.value, applied.index.value + 16)
      for entry in raft.entries(from: applied.index.next, through: LogIndex(last)) {
        apply(entry)
        guard !output.isStopped, !keySpace.isApplying, keySpace.damagedSegment == nil else {
          return
        }
        bytes += entry.payload.count
        if bytes >= configuration.limits.appliedBytesPerStep { return }
      }
    }
  }

  private mutating func apply(_ entry: Entry) {
    precondition(entry.index == applied.index.next, "entries are applied in order")
    if entry.term > applied.term {
      requeueLostWrites(before: entry.term)
      // Cluster time did not advance between leaders, so the new leader's time continues from now.
      appliedAt = now.instant
    }
    applied = entry.id
    switch entry.kind {
    case .empty: break
    case .configuration:
      guard let configuration = ClusterConfiguration(decoding: entry.payload) else {
        return output.stop(.undecodable(entry.index))
      }
      membership.configuration = configuration
      membership.isChanged = true
    case .command:
      keySpace.prefetch(batch: entry.payload)
      do throws(KVFormatError) {
        apply(batch: try CommandBatch(decoding: entry.payload))
      } catch {
        output.stop(.undecodable(entry.index))
      }
    }
    // After the first entry of its term, a leader has applied all timestamps of earlier leaders.
    if clusterClock == nil, raft.role == .leader, entry.term == raft.term, !output.isStopped {
      clusterClock = ClusterClock(base: keySpace.clusterMilliseconds, start: leaseClock.now)
    }
  }

  public var header: ResponseHeader {
    ResponseHeader(
      clusterID: configuration.clusterID, memberID: configuration.id.value,
      revision: keySpace.revision, raftTerm: raft.term.value)
  }

  /// Applies a batch. With nil, continues the batch that a long deletion interrupted.
  private mutating func apply(batch: CommandBatch?) {
    var outcomes = CommandResults()
    let (id, keysMax) = (configuration.id, configuration.limits.deletedKeysPerStep)
    // Write the responses directly into the reply buffer, to avoid a copy.
    swap(&outcomes.buffer, &output.reply.buffer)
    if let batch {
      appliedAt = now.instant
      counters.proposalsApplied += UInt64(batch.commands.count)
      if batch.commands.indices.contains(where: { batch.commands[$0].kind == .importing }) {
        hashCheck.invalidateHashes(before: applied.index)
      }
      keySpace.apply(
        batch, respondingTo: id, header: header, deletedKeysMax: keysMax, into: &outcomes)
    } else {
      keySpace.continueApplying(
        respondingTo: id, header: header, deletedKeysMax: keysMax, into: &outcomes)
    }
    swap(&outcomes.buffer, &output.reply.buffer)
    let mayChangeMembers = batch?.commands.contains {
      $0.kind == .memberChange || $0.kind == .memberAttributes
    }
    if mayChangeMembers ?? true { membership.isChanged = true }
    // The changes that a restarted member applies again were logged by its previous process.
    if catchUp.isComplete {
      for change in outcomes.authChanges { output.report(.authChanged(change)) }
    }
    sendResponses(outcomes)
  }

  private mutating func sendResponses(_ outcomes: CommandResults) {
    for item in outcomes.items {
      guard let write = pendingWrites.remove(item.request) else { continue }
      // This write came from the current process, so it was committed after every entry that
      // earlier processes applied.
      catchUp.recordLeaderIndex(applied.index)
      switch item.result {
      case .response(let bytes):
        switch write.requester {
        case .unary(let origin): output.reply.items.append(.response(origin, bytes: bytes))
        case .keepAlive(let origin): keepAlives.respond(to: origin, bytes: bytes, into: &output)
        case .memberChange(let origin, let change):
          addPendingChange(for: .change(change), respondingTo: origin)
        case .overQuota: endCall(write.requester, .noSpace)
        case .lock(let origin): handleLockWriteApplied(copyOfReply(bytes), for: origin)
        case .authenticate(let origin, let request):
          enqueueRead(.authenticate(request), origin, nil, isSerializable: true)
        case .system: break
        }
      case .rejected(let error):
        endCall(write.requester, error.status)
        // A rejected system write is not a failure: another request has already made the change.
        if case .system = write.requester { continue }
        counters.proposalsFailed += 1
      }
    }
  }

  /// Returns a copy of a range of the reply buffer, so that the buffer is not shared.
  func copyOfReply(_ range: Range<Int>) -> Bytes { Bytes(output.reply.buffer.bytes[range].array) }

  // MARK: - System proposals

  /// Whether certificate roles are configured but not applied yet.
  var lacksCertificateRoles: Bool {
    configuration.certificateRoles != nil && keySpace.certificateRolesRevision == 0
  }

  /// Proposes the writes that no client requests, once per tick. An idle cluster writes nothing.
  mutating func proposeMaintenanceWrites() {
    publishAttributes()
    proposeInitialCertificateRoles()
    proposeAutoCompaction()
    guard raft.role == .leader, let milliseconds = clusterClock?.milliseconds(at: leaseClock.now)
    else { return }
    updateNoSpaceAlarm()
    // Leases expire only when a batch is applied, so propose an empty batch to advance the cluster
    // time when a lease is due.
    let isLeaseDue = keySpace.nextLeaseExpiryMilliseconds.map { $0 <= milliseconds } ?? false
    // Members estimate TTLs from the time since the last batch, and that estimate is wrong while
    // the lease clock is paused.
    let areTTLsStale = leaseClock.isPaused && now.instant - appliedAt >= .seconds(1)
    if proposalQueue.isEmpty, isLeaseDue || areTTLsStale, applied.index == raft.lastIndex {
      _ = proposeBatch([])
    }
  }

  /// Publishes this member's name, URLs and format if they have changed. It waits until the log is
  /// durable, because from then on the cluster expects this member to have data.
  mutating func publishAttributes() {
    guard raft.leader != nil, raft.durableIndex > .zero,
      membership.memberList[configuration.id] != nil,
      !systemProposals.isPending(.attributes, pendingWrites)
    else { return }
    let record = encodedRecord
    let published = keySpace.memberAttributes.first { $0.member == configuration.id }
    if published?.record == record { return }
    // Peers may now know this member from the attributes that this process publishes, so ignore
    // late bootstrap check responses.
    bootstrapCheck.stopChecking()
    proposeSystemWrite(.attributes, .memberAttributes, record)
  }

  /// Proposes the configured certificate roles if the cluster has none. The leader proposes them
  /// immediately. A follower does so after a delay, because the leader may have no roles
  /// configured. Once roles are applied, no member replaces them automatically.
  mutating func proposeInitialCertificateRoles() {
    guard lacksCertificateRoles, let document = configuration.certificateRoles,
      raft.leader != nil, !systemProposals.isPending(.roles, pendingWrites)
    else { return }
    systemProposals.ticksWithoutRoles += 1
    guard
      raft.role == .leader || systemProposals.ticksWithoutRoles > 3 * configuration.electionTicks
    else { return }
    proposeSystemWrite(
      .roles, .certificateRoles, document, as: keySpace.isAuthEnabled ? .store : nil)
  }

  /// Proposes an ordinary Compact, so that all members compact identically. It is harmlessly
  /// rejected if a client has compacted first.
  mutating func proposeAutoCompaction() {
    let status = AutoCompactor.Status(
      revision: keySpace.revision, compactRevision: keySpace.compactRevision,
      mayCompact: clusterClock != nil && !systemProposals.isPending(.compaction, pendingWrites)
        && !keySpace.hasAlarm(.corrupt),
      sizeBytes: keySpace.sizeBytes, quotaBytes: configuration.limits.quotaBytes,
      isFull: keySpace.hasAlarm(.nospace) && isNearQuota)
    guard let revision = autoCompaction.revisionToCompact(at: now.instant, status) else { return }
    output.report(.autoCompactionStarted(revision: revision))
    proposeSystemWrite(
      .compaction, .compact, CompactionRequest(revision: revision).encoded, as: .store)
  }

  mutating func proposeSystemWrite(
    _ topic: SystemProposals.WriteKind, _ kind: KVCommand.Kind, _ body: Bytes,
    as identity: ClientIdentity? = nil
  ) {
    systemProposals.recordProposal(topic, number: pendingWrites.nextNumber)
    propose(kind, body, identity, for: .system)
  }
}
