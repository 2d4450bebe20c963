import Base
import EtcdAPI
import KVStore
import Protobuf
import Raft

/// The space quota and its NOSPACE alarm. All limits are checked before a write is proposed.
extension StoreMember {
  /// The certificate roles that may use reserved space beyond the quota. They keep running
  /// workloads reachable, by writing heartbeats, pod statuses, replacement pods and endpoints.
  private static let reserveRoles: [Bytes] = [
    CertificateRoles.node, "controller-manager", "scheduler",
  ]
  private static let reserveBytesMin: UInt64 = 8 << 20
  /// The maximum number of NOSPACE alarms that `suspendingAlarmForReservedSpace` suspends: one per
  /// member. Only an administrator can raise more.
  private static let suspendedAlarmsMax = 32

  var isOverQuota: Bool { keySpace.sizeBytes >= configuration.limits.quotaBytes }

  /// Whether less than 5 % of the quota is free, or less than the largest request needs.
  var isNearQuota: Bool {
    let limits = configuration.limits
    let margin = max(
      limits.quotaBytes / 20, min(UInt64(limits.requestBytesMax), limits.quotaBytes / 2))
    return keySpace.sizeBytes >= limits.quotaBytes - margin
  }

  /// Proposes a write that needs space. As in etcd, a write that would exceed the quota never
  /// reaches the log, and the alarm is active by the time that the client gets the error.
  /// `transaction` is the decoded `body`, if the caller has it.
  mutating func proposePut(
    _ kind: KVCommand.Kind, _ body: Bytes, _ identity: ClientIdentity?,
    for client: PendingWrites.Requester, transaction: TxnRequest? = nil
  ) throws(KVError) {
    try rejectControllerWriteToNodeKey(identity, kind, body, transaction: transaction)
    // Large writes can fill a small quota between two ticks.
    if body.count >= configuration.limits.quotaBytes / 1024,
      configuration.limits.autoCompaction.freesSpace
    {
      proposeAutoCompaction()
    }
    let fits = keySpace.sizeBytes + UInt64(body.count) < configuration.limits.quotaBytes
    guard fits || mayUseReservedSpace(identity) else {
      guard isNearQuota, !keySpace.hasAlarm(.nospace), let leader = raft.leader else {
        throw .noSpace
      }
      return propose(
        .memberAlarm, Self.encodeNoSpaceAlarmRequest(.activate, leader.value), nil,
        for: .overQuota(client))
    }
    if let identity, let status = try chargeNodeQuota(identity, for: kind, body) {
      return endCall(client, status)
    }
    propose(kind, body, identity, for: client)
  }

  /// Raises NOSPACE when the quota is reached, and clears it when space is free. Leader only.
  mutating func updateNoSpaceAlarm() {
    guard !systemProposals.isPending(.alarm, pendingWrites) else { return }
    if keySpace.hasAlarm(.nospace) {
      // Clear only an alarm that names a current member. Any other may have been raised by an
      // administrator, and stays until it is disarmed.
      let members = membership.memberList
      let alarm = keySpace.alarms.first {
        $0.alarm == .nospace && members[NodeID($0.memberID)] != nil
      }
      guard let alarm, !isNearQuota else { return }
      proposeSystemWrite(
        .alarm, .memberAlarm, Self.encodeNoSpaceAlarmRequest(.deactivate, alarm.memberID))
    } else if isOverQuota {
      proposeSystemWrite(
        .alarm, .memberAlarm, Self.encodeNoSpaceAlarmRequest(.activate, configuration.id.value))
    }
  }

  /// Returns a batch's commands, with the alarm suspended around those that may use the reserve.
  ///
  /// Members of every release reject puts while the alarm is active. Clearing and raising it within
  /// one batch has the same result on all of them, and no client can observe it.
  func suspendingAlarmForReservedSpace(_ commands: [KVCommand]) -> [KVCommand] {
    guard keySpace.hasAlarm(.nospace) else { return commands }
    let exempt = commands.filter { mayUseReservedSpace($0.identity) }
    guard exempt.contains(where: { $0.kind != .leaseRenew }) else { return commands }
    let alarms = keySpace.alarms.filter { $0.alarm == .nospace }.prefix(Self.suspendedAlarmsMax)
    func alarmCommands(_ action: AlarmRequest.AlarmAction) -> [KVCommand] {
      alarms.map {
        KVCommand(
          kind: .memberAlarm, origin: NodeID(0), request: 0, identity: nil,
          body: Self.encodeNoSpaceAlarmRequest(action, $0.memberID))
      }
    }
    let others = commands.filter { !mayUseReservedSpace($0.identity) }
    return alarmCommands(.deactivate) + exempt + alarmCommands(.activate) + others
  }

  private func mayUseReservedSpace(_ identity: ClientIdentity?) -> Bool {
    guard let identity, keySpace.hasRole(identity, among: Self.reserveRoles) else { return false }
    let (size, quota) = (keySpace.sizeBytes, configuration.limits.quotaBytes)
    return size < quota || size - quota < max(quota / 10, Self.reserveBytesMin)
  }

  /// Encodes a NOSPACE request. A new alarm always names the leader, so that concurrent requests
  /// raise only one.
  private static func encodeNoSpaceAlarmRequest(
    _ action: AlarmRequest.AlarmAction, _ member: UInt64
  ) -> Bytes {
    AlarmRequest(action: action, memberID: member, alarm: .nospace).encoded
  }
}
