import Base
public import EtcdAPI
import KVStore
import Protobuf
import Raft

extension StoreMember {
  /// Applies committed entries in order, as many as one turn has room for.
  mutating func applyCommitted() {
    // The turn that ends a long deletion is for the reads that have waited.
    guard !keySpace.isApplying else { return apply(batch: nil) }
    var bytes = 0
    while applied.index < raft.commitIndex, bytes < configuration.limits.appliedBytesPerStep {
      // A few at a time: most turns have one.
      let last = min(raft.commitIndex.value, applied.index.value + 16)
      for entry in raft.entries(from: applied.index.next, through: LogIndex(last)) {
        apply(entry)
        guard !isStopped, !keySpace.isApplying, keySpace.damagedSegment == nil else { return }
        bytes += entry.payload.count
        if bytes >= configuration.limits.appliedBytesPerStep { return }
      }
    }
  }

  private mutating func apply(_ entry: Entry) {
    precondition(entry.index == applied.index.next, "entries are applied in order")
    if entry.term > applied.term {
      requeueLost(before: entry.term)
      // Between leaders cluster time stood still: the new one's goes on from here.
      appliedAt = now.instant
    }
    applied = entry.id
    switch entry.kind {
    case .empty: break
    case .configuration:
      guard let configuration = ClusterConfiguration(decoding: entry.payload) else {
        stop(.undecodable(entry.index))
        return
      }
      membership.configuration = configuration
      membership.isChanged = true
    case .command:
      keySpace.prefetch(batch: entry.payload)
      do throws(KVFormatError) {
        apply(batch: try CommandBatch(decoding: entry.payload))
      } catch {
        stop(.undecodable(entry.index))
      }
    }
    // From its own term's first entry on a leader knows what time its predecessors gave.
    if clusterClock == nil, raft.role == .leader, entry.term == raft.term, !isStopped {
      clusterClock = ClusterClock(base: keySpace.clusterMilliseconds, start: leaseClock.now)
    }
  }

  /// The header of a response at the applied state.
  public var header: ResponseHeader {
    ResponseHeader(
      clusterID: configuration.clusterID, memberID: configuration.id.value,
      revision: keySpace.revision, raftTerm: raft.term.value)
  }

  /// Applies a batch or, for nil, goes on with the one that a long deletion has interrupted.
  private mutating func apply(batch: CommandBatch?) {
    var outcomes = AppliedOutcomes()
    let (id, keysMax) = (configuration.id, configuration.limits.deletedKeysPerStep)
    // Answers are written where the reply's other messages are: no copy.
    swap(&outcomes.buffer, &reply.buffer)
    if let batch {
      appliedAt = now.instant
      counters.proposalsCommitted += UInt64(batch.commands.count)
      counters.proposalsApplied += UInt64(batch.commands.count)
      if batch.commands.indices.contains(where: { batch.commands[$0].kind == .importing }) {
        hashCheck.invalidate(before: applied.index)
      }
      keySpace.apply(
        batch, respondingTo: id, header: header, deletedKeysMax: keysMax, into: &outcomes)
    } else {
      keySpace.continueApplying(
        respondingTo: id, header: header, deletedKeysMax: keysMax, into: &outcomes)
    }
    swap(&outcomes.buffer, &reply.buffer)
    let mayChangeMembers = batch?.commands.contains {
      $0.kind == .memberChange || $0.kind == .memberAttributes
    }
    if mayChangeMembers ?? true { membership.isChanged = true }
    // The changes that a restarted member applies again were logged by its previous process.
    if catchUp.isComplete {
      for change in outcomes.authChanges { effects.append(.report(.authChanged(change))) }
    }
    sendResponses(outcomes)
  }

  private mutating func sendResponses(_ outcomes: AppliedOutcomes) {
    for item in outcomes.items {
      guard let write = pendingWrites.remove(item.request) else { continue }
      // A write of this process is committed behind all that earlier ones had.
      catchUp.recordLeaderIndex(applied.index)
      switch item.result {
      case .response(let bytes):
        switch write.client {
        case .unary(let origin): reply.items.append(.response(origin, bytes: bytes))
        case .keepAlive(let origin): respondToKeepAlive(origin, bytes)
        case .memberChange(let origin, let change): wait(for: .change(change), respondingTo: origin)
        case .overQuota: endCall(write.client, .noSpace)
        case .lock(let origin): lockWriteApplied(copyOfReply(bytes), for: origin)
        case .authenticate(let origin, let request):
          enqueueRead(.authenticate(request), origin, nil, isSerializable: true)
        case .system: break
        }
      case .rejected(let error):
        endCall(write.client, error.status)
        // Somebody else had done what this member proposed of itself: nothing failed.
        if case .system = write.client { continue }
        counters.proposalsFailed += 1
      }
    }
  }

  /// Returns bytes of the reply's buffer in storage of their own, so that the buffer is not shared.
  func copyOfReply(_ range: Range<Int>) -> Bytes { Bytes(reply.buffer.bytes[range].array) }

  // MARK: - What members propose of themselves

  /// A cluster set up with certificate roles has not applied them yet.
  var lacksCertificateRoles: Bool {
    configuration.certificateRoles != nil && keySpace.certificateRolesRevision == 0
  }

  /// Once a tick: proposes what the state lacks and nobody asks for. With nothing to change,
  /// nothing is written.
  mutating func proposeMaintenance() {
    publishAttributes()
    seedCertificateRoles()
    proposeAutoCompaction()
    guard raft.role == .leader, let milliseconds = clusterClock?.milliseconds(at: leaseClock.now)
    else {
      return
    }
    updateNoSpaceAlarm()
    // Expiry is decided while applying: an empty batch brings the time that a lease waits for.
    let isLeaseDue = keySpace.nextLeaseExpiryMilliseconds.map { $0 <= milliseconds } ?? false
    // Members estimate TTLs from the time of the last batch, which is wrong during a pause.
    let areTTLsStale = leaseClock.isPaused && now.instant - appliedAt >= .seconds(1)
    if proposalQueue.isEmpty, isLeaseDue || areTTLsStale, applied.index == raft.lastIndex {
      _ = proposeBatch([])
    }
  }

  /// Every member tells its name, its URLs and its format, once and after each change; first when
  /// its log is durable, for then the cluster counts on it.
  mutating func publishAttributes() {
    guard raft.leader != nil, raft.durableIndex > .zero,
      membership.memberList[configuration.id] != nil,
      !systemProposals.isPending(.attributes, pendingWrites)
    else { return }
    var member = configuration.localMember
    member.clientURLs = configuration.clientURLs
    let record = MemberRecord(
      member: member, format: configuration.format, comparesHashes: true, acceptsLargeFrames: true
    ).encoded
    let published = keySpace.memberAttributes.first { $0.member == configuration.id }
    if published?.record == record { return }
    // From here on a peer may know this member by this very start, and a late answer may say so.
    bootstrapCheck.hasEmptyLog = false
    proposeSystemWrite(.attributes, .memberAttributes, record)
  }

  /// The leader begins; others give it time, for it may have been started without a document. The
  /// first one counts: once roles are in force, no member may replace them by itself.
  mutating func seedCertificateRoles() {
    guard lacksCertificateRoles, let document = configuration.certificateRoles,
      raft.leader != nil, !systemProposals.isPending(.roles, pendingWrites)
    else { return }
    systemProposals.ticksWithoutRoles += 1
    guard
      raft.role == .leader || systemProposals.ticksWithoutRoles > 3 * configuration.electionTicks
    else {
      return
    }
    proposeSystemWrite(
      .roles, .certificateRoles, document, as: keySpace.isAuthEnabled ? .store : nil)
  }

  /// Proposes an ordinary Compact, so that all members compact alike. It is refused where a client
  /// was faster, which is as good.
  private mutating func proposeAutoCompaction() {
    let status = AutoCompaction.Status(
      revision: keySpace.revision, compactRevision: keySpace.compactRevision,
      mayCompact: clusterClock != nil && !systemProposals.isPending(.compaction, pendingWrites)
        && !keySpace.hasAlarm(.corrupt))
    guard let revision = autoCompaction.dueRevision(at: now.instant, status) else { return }
    effects.append(.report(.autoCompactionStarted(revision: revision)))
    proposeSystemWrite(
      .compaction, .compact, CompactionRequest(revision: revision).encoded, as: .store)
  }

  mutating func proposeSystemWrite(
    _ topic: SystemProposals.Topic, _ kind: KVCommand.Kind, _ body: Bytes,
    as identity: ClientIdentity? = nil
  ) {
    systemProposals.record(topic, number: pendingWrites.nextNumber)
    propose(kind, body, identity, for: .system)
  }
}

/// What a member has proposed of itself: one at a time of each.
struct SystemProposals {
  enum Topic: Int {
    case attributes
    case roles
    case alarm
    case compaction
    case replacement
  }

  private var numbers: [UInt64?] = [nil, nil, nil, nil, nil]
  /// Ticks under a leader for which certificate roles were lacking.
  var ticksWithoutRoles = 0

  mutating func record(_ topic: Topic, number: UInt64) {
    numbers[topic.rawValue] = number
  }

  func isPending(_ topic: Topic, _ pending: PendingWrites) -> Bool {
    numbers[topic.rawValue].map { pending.contains($0) } ?? false
  }
}
