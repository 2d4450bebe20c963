public import Base
public import EtcdAPI
import Protobuf

/// The configuration of a key space. It is the same on every member of a cluster.
public struct KeySpaceConfiguration: Hashable, Sendable {
  /// The length at which a revision log segment is sealed. A 1 MiB segment is written in one
  /// operation, and verified or rewritten within 2 ms. A checkpoint's manifest contains a copy of
  /// the unsealed segment.
  public var segmentBytes: Int
  public var plantedBug: KeySpacePlantedBug?

  public init(segmentBytes: Int = 1 << 20) {
    self.segmentBytes = segmentBytes
  }
}

/// The replicated state: keys and their history, leases, alarms, access rules and members.
///
/// It is a pure function of the applied batches. It also holds the watches of this member's
/// clients, which are not replicated. The semantics are etcd's: revisions start at 1, and the first
/// write creates revision 2.
public struct KeySpace: ~Copyable {
  let configuration: KeySpaceConfiguration
  public internal(set) var revision: Int64 = 1
  /// The revision of the last compaction. It starts at -1 as in etcd, so that Compact(0) succeeds
  /// once.
  var compacted: Int64 = -1
  /// The cluster time of the last batch, in milliseconds.
  public internal(set) var clusterMilliseconds: UInt64 = 0
  var wall = WallTime(milliseconds: 0)
  var log: RevisionLog
  var tree = KeyTree()
  var lessor = Lessor()
  var alarmMembers: [AlarmMember] = []
  var certificateRoles: CertificateRoles?
  var auth = AuthStore()
  let permissionCache = PermissionCache()
  public internal(set) var certificateRolesRevision: Int64 = 0
  /// The attributes that each member published, sorted by member ID.
  public internal(set) var memberAttributes: [MemberAttributes] = []
  /// Nil until the members are changed for the first time.
  public internal(set) var memberList: MemberList?
  var compaction: CompactionProgress?
  /// A large deletion in progress. `unapplied` holds its command and the later commands of the
  /// batch.
  var deletion: RangeDeletion?
  private var unapplied: ArraySlice<KVCommand> = []
  var prefetcher = MemoryPrefetcher()
  /// The revisions at which incremental range reads are in progress.
  var pinnedRevisions: [Int64] = []
  var hub = WatcherRegistry()
  public var counters = KeySpaceCounters()
  /// The maximum response size for watches with fragmentation: this member's `--max-request-bytes`.
  public var watchFragmentBytes = Limits.requestBytesMax

  public struct MemberAttributes: Hashable, Sendable {
    public let member: NodeID
    /// The encoded member record, which is the body of a `memberAttributes` command.
    public let record: Bytes
  }

  public init(configuration: KeySpaceConfiguration = KeySpaceConfiguration()) {
    self.configuration = configuration
    log = RevisionLog(segmentBytes: configuration.segmentBytes)
  }

  /// The revision up to which history is compacted; 0 before the first compaction.
  public var compactRevision: Int64 { max(0, compacted) }
  public var keyCount: Int { tree.countedTotal }
  public var alarms: [AlarmMember] { alarmMembers }
  public var leaseCount: Int { lessor.count }

  /// The size of the log segments and the index, used for Status and the quota.
  public var sizeBytes: UInt64 { UInt64(log.bytes + tree.bytesUsed) }

  public func hasAlarm(_ type: AlarmType) -> Bool {
    alarmMembers.contains { $0.alarm == type }
  }

  /// The earliest cluster time, in milliseconds, at which a batch would expire a lease; nil if
  /// there is none.
  public var nextLeaseExpiryMilliseconds: UInt64? {
    guard let expiry = lessor.nextExpiry, expiry < .max else { return nil }
    return expiry + 1
  }
}

// MARK: - Applying

extension KeySpace {
  /// Applies the commands deterministically, in order, and writes responses for those that
  /// originated at `local`.
  ///
  /// Leases that are due at the batch's time expire first. `header` provides all header fields
  /// except the revision. A DeleteRange of more than `deletedKeysMax` keys interrupts the batch;
  /// see `isApplying`.
  public mutating func apply(
    _ batch: CommandBatch, respondingTo local: NodeID, header: ResponseHeader,
    deletedKeysMax: Int = .max, into outcomes: inout CommandResults
  ) {
    precondition(!isApplying, "batches are applied one after the other")
    clusterMilliseconds = max(clusterMilliseconds, batch.clusterMilliseconds)
    wall = batch.wallTime
    expireLeases()
    unapplied = batch.commands[...]
    continueApplying(
      respondingTo: local, header: header, deletedKeysMax: deletedKeysMax, into: &outcomes)
  }

  /// Whether a revision is partially applied. Until `continueApplying` completes it, the state must
  /// not be read, sent to watchers, compacted or checkpointed.
  public var isApplying: Bool { deletion != nil }

  /// Continues the interrupted batch.
  public mutating func continueApplying(
    respondingTo local: NodeID, header: ResponseHeader, deletedKeysMax: Int,
    into outcomes: inout CommandResults
  ) {
    var writer = ResponseWriter(header)
    swap(&writer.buffer, &outcomes.buffer)
    defer { swap(&writer.buffer, &outcomes.buffer) }
    let commands = unapplied
    for index in commands.indices where damagedSegment == nil {
      if index.isMultiple(of: Self.prefetchedKeysMax) {
        prefetchPuts(of: commands[index...].prefix(Self.prefetchedKeysMax))
      }
      writer.isEnabled = commands[index].origin == local
      let start = writer.buffer.count
      let result: CommandResults.Result
      do throws(KVError) {
        try apply(commands[index], deletedKeysMax: deletedKeysMax, into: &writer)
        if isApplying { return unapplied = commands[index...] }
        result = .response(start..<writer.buffer.count)
        if commands[index].kind == .auth, let audit = AuthAuditEntry(commands[index]) {
          outcomes.authChanges.append(audit)
        }
      } catch {
        writer.buffer.truncate(to: start)
        result = .rejected(error)
      }
      if writer.isEnabled {
        let request = commands[index].request
        outcomes.items.append(CommandResults.RequestResult(request: request, result: result))
      }
    }
    // Assign a new array, because an empty slice would still keep the batch in memory.
    unapplied = []
  }

  private mutating func apply(
    _ command: KVCommand, deletedKeysMax: Int, into writer: inout ResponseWriter
  ) throws(KVError) {
    switch command.kind {
    case .put: try applyPut(command, &writer)
    case .deleteRange: try applyDeleteRange(command, keysMax: deletedKeysMax, &writer)
    case .transaction: try applyTransaction(command, &writer)
    case .compact: try applyCompact(command, &writer)
    case .leaseGrant: try applyLeaseGrant(command, &writer)
    case .leaseRevoke: try applyLeaseRevoke(command, &writer)
    case .leaseRenew: try applyLeaseRenew(command, &writer)
    case .alarm:
      try authorize(.administrator, command.identity)
      try applyAlarm(command, &writer)
    case .memberAlarm: try applyAlarm(command, &writer)
    case .certificateRoles: try applyCertificateRoles(command, &writer)
    case .auth: try applyAuthChange(command, &writer)
    case .memberAttributes: applyMemberAttributes(command)
    case .importing: try applyImport(command, &writer)
    case .memberChange: try applyMemberChange(command)
    }
  }

  private mutating func applyPut(
    _ command: KVCommand, _ writer: inout ResponseWriter
  ) throws(KVError) {
    let request: PutRequest = try RequestValidator.decode(command.body)
    if let permissions = try permissions(command.identity) {
      try checkPermission(request, permissions)
    }
    try rejectIfCorruptAlarm()
    try rejectIfNoSpaceAlarm()
    try RequestValidator.validate(request)
    // As in etcd, a put outside a Txn reports a missing lease before a missing key.
    if request.lease != 0 && !lessor.contains(request.lease) { throw .leaseNotFound }
    try checkCanApply(request)
    var write = startWrite(command)
    executePut(request, &write, &writer, .full)
    commit(write)
  }

  private mutating func applyDeleteRange(
    _ command: KVCommand, keysMax: Int, _ writer: inout ResponseWriter
  ) throws(KVError) {
    var current = if let pending = deletion.take() { pending } else { try startDeletion(command) }
    if continueDeletion(&current, keysMax: keysMax, &writer, .full) {
      commit(current.write)
    } else {
      deletion = current
    }
  }

  private func startDeletion(_ command: KVCommand) throws(KVError) -> RangeDeletion {
    let request: DeleteRangeRequest = try RequestValidator.decode(command.body)
    if let permissions = try permissions(command.identity) {
      try checkPermission(request, permissions)
    }
    try rejectIfCorruptAlarm()
    try RequestValidator.validate(request)
    return RangeDeletion(request, in: startWrite(command))
  }

  private mutating func applyTransaction(
    _ command: KVCommand, _ writer: inout ResponseWriter
  ) throws(KVError) {
    let request: TxnRequest = try RequestValidator.decode(command.body)
    if let permissions = try permissions(command.identity) {
      try checkPermission(request, permissions)
    }
    try rejectIfCorruptAlarm()
    if request.mayPut { try rejectIfNoSpaceAlarm() }
    let path = selectBranches(request)
    try checkCanApply(path)
    var write = startWrite(command, request)
    counters.transactions += 1
    writer.startTransaction()
    executeTransaction(path, &write, &writer)
    commit(write)
    if writer.isTooLarge { throw .responseTooLarge }
  }

  private mutating func applyAlarm(
    _ command: KVCommand, _ writer: inout ResponseWriter
  ) throws(KVError) {
    let request: AlarmRequest = try RequestValidator.decode(command.body)
    let alarm = AlarmMember(memberID: request.memberID, alarm: request.alarm)
    let position = alarmMembers.firstIndex(of: alarm)
    var reported: [AlarmMember] = []
    switch request.action {
    case .get:
      reported = alarmMembers.filter { request.alarm == .none || $0.alarm == request.alarm }
    case .activate:
      guard request.alarm != .none else { break }
      if position == nil {
        alarmMembers.append(alarm)
        alarmMembers.sort {
          ($0.memberID, $0.alarm.rawValue) < ($1.memberID, $1.alarm.rawValue)
        }
      }
      reported = [alarm]
    case .deactivate:
      guard let position else { break }
      alarmMembers.remove(at: position)
      reported = [alarm]
    case .unrecognized: break
    }
    writer.writeHeader(revision)
    for alarm in reported { writer.write(message: alarm, field: 2) }
  }

  private mutating func applyMemberAttributes(_ command: KVCommand) {
    let attributes = MemberAttributes(member: command.origin, record: command.body.detached)
    let position = firstIndexByBinarySearch(memberAttributes.count) {
      memberAttributes[$0].member < command.origin
    }
    if position < memberAttributes.count && memberAttributes[position].member == command.origin {
      memberAttributes[position] = attributes
    } else {
      memberAttributes.insert(attributes, at: position)
    }
  }

  func rejectIfCorruptAlarm() throws(KVError) {
    if !alarmMembers.isEmpty && hasAlarm(.corrupt) { throw .corrupt }
  }

  func rejectIfNoSpaceAlarm() throws(KVError) {
    if !alarmMembers.isEmpty && hasAlarm(.nospace) { throw .noSpace }
  }
}
