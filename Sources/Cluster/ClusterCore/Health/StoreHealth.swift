import Base
public import EtcdAPI

/// The state of the store, derived from the states of its members.
public struct StoreHealth: Sendable {
  public let members: [MemberHealth]
  /// Nil if the other members were not queried, and the local ones do not prove a quorum.
  public let hasQuorum: Bool?
  let isComplete: Bool
  private let startCommand: String

  /// The store raises the NOSPACE alarm at the quota, and clears it below this percentage.
  private static let alarmClearPercent: Int64 = 95
  private static let warningPercent: Int64 = 80

  public init(
    members: [MemberHealth], isComplete: Bool = true, isReachable: Bool = false,
    startCommand: String = "keelson up"
  ) {
    self.startCommand = startCommand
    self.members = members
    self.isComplete = isComplete
    hasQuorum =
      isReachable || members.contains(where: \.servesReads) ? true : isComplete ? false : nil
  }

  /// Whether there is no quorum although a majority of the members is running.
  public var mayBeElecting: Bool {
    let running = members.filter { $0.failure == nil || $0.failure == MemberHealth.slowResponse }
    return hasQuorum == false && running.count(where: \.isVoter) >= majority
  }

  var voterCount: Int { members.count(where: \.isVoter) }
  var majority: Int { voterCount / 2 + 1 }
  /// A member whose disk hangs may still serve reads, but it cannot acknowledge a write.
  var healthyVoterCount: Int { members.count { $0.isVoter && $0.servesReads && !$0.isDiskStalled } }
  /// A partitioned leader briefly still claims leadership, so the leader must also serve reads.
  var leader: MemberHealth? { members.first { $0.isLeader && $0.servesReads } }
  var largest: MemberHealth? {
    members.filter { $0.failure == nil }.max { $0.quotaUsedPercent < $1.quotaUsedPercent }
  }
  var alarmNames: [String] { Set(members.flatMap(\.alarms).map(\.name)).sorted() }

  /// How many more voting members can fail without a loss of quorum; nil if that is unknown.
  public var failureTolerance: Int? {
    isComplete ? max(0, healthyVoterCount - majority) : nil
  }

  /// Whether hung disks leave too few members to commit a write.
  var isBlockedByDisks: Bool {
    let running = members.filter { $0.isVoter && $0.failure == nil }
    return isComplete && running.contains(where: \.isDiskStalled)
      && running.count { !$0.isDiskStalled } < majority
  }

  /// The text to append to the message about a failed member. It is empty while the store tolerates
  /// another failure.
  var toleranceText: String {
    guard hasQuorum == true, failureTolerance == 0 else { return "" }
    return isBlockedByDisks
      ? "; the store cannot accept writes" : "; the store loses quorum if one more member fails"
  }

  /// The active alarms, each with its fix.
  public var alarmsText: String { alarms.map { "\n" + $0.text }.joined() }

  /// The findings for the store's active alarms, which are known even without a quorum.
  var alarms: [HealthFinding] {
    var seen: Set<[String]> = []
    return members.flatMap(\.alarms).compactMap { name, id in
      guard seen.insert(name == "NOSPACE" ? [name] : [name, id]).inserted else { return nil }
      if name == "NOSPACE" { return largest.map(noSpaceFinding) }
      let member = members.first { $0.id == id }
      let (host, subject) = (member?.host ?? "", member?.name ?? id)
      guard name == "CORRUPT" else {
        return HealthFinding(
          .otherAlarm, host: host, subject: subject,
          "store member \(subject) has the alarm \(name)",
          fix: "check that member's log, then run 'keelson store alarm disarm'")
      }
      return HealthFinding(
        .corruptAlarm, severity: .critical, host: host, subject: subject,
        "alarm CORRUPT: the data of store member \(subject) is damaged; its log has the details",
        fix: "the member repairs itself from the others, which clears the alarm; check its disk\n"
          + "if the alarm stays, follow 'keelson help corruption', then run "
          + "'keelson store alarm disarm'\n"
          + "if no member has intact data, run 'keelson restore FILE'")
    }
  }

  var quota: [HealthFinding] {
    guard let largest, largest.quotaUsedPercent >= Self.warningPercent else { return [] }
    return [
      HealthFinding(
        .storeAlmostFull,
        "the store uses \(largest.quotaUsageText), and rejects writes at its quota",
        fix: noSpaceAdvice(largest))
    ]
  }

  private func noSpaceFinding(_ member: MemberHealth) -> HealthFinding {
    let isBelowThreshold = member.quotaUsedPercent < Self.alarmClearPercent
    return HealthFinding(
      .noSpaceAlarm, severity: .critical,
      "alarm NOSPACE: the store uses \(member.quotaUsageText); objects cannot be created or changed",
      fix: isBelowThreshold
        ? "the alarm clears by itself once the largest request fits; to clear it now, run "
          + "'keelson store alarm disarm'"
        : noSpaceAdvice(member) + "\nthe alarm clears below \(Self.alarmClearPercent)% of the quota"
    )
  }

  /// The advice uses forced deletion, because graceful deletion and finalizers first update the
  /// object, which the NOSPACE alarm prevents.
  private func noSpaceAdvice(_ member: MemberHealth) -> String {
    let quota = min(member.quotaBytes, .max / 2) * 2
    return """
      delete large objects that you do not need, such as ConfigMaps and Secrets; for a pod, run \
      'kubectl delete pod NAME --force --grace-period=0'
      namespaces and objects with finalizers cannot be deleted while the store is full
      then run 'keelson status' on a store host for the new revision, and compact the history \
      there: 'keelson store compact \(member.revision)'
      or raise the quota on each store host: '\(startCommand) --quota-backend-bytes \(quota)'
      """
  }
}

extension MemberHealth {
  fileprivate var quotaUsedPercent: Int64 {
    quotaBytes > 0 ? Int64(min(1e6, 100 * Double(sizeBytes) / Double(quotaBytes))) : 0
  }

  var quotaUsageText: String {
    UnitFormatter.formatUsage(sizeBytes, of: quotaBytes) + " (\(quotaUsedPercent)%)"
  }

  public mutating func update(from status: StatusResponse) {
    id = String(status.header?.memberID ?? 0, radix: 16)
    isLeader = status.leader != 0 && status.leader == status.header?.memberID
    isVoter = !status.isLearner
    revision = status.header?.revision ?? 0
    (sizeBytes, quotaBytes, errors) = (status.dbSize, status.dbSizeQuota, status.errors)
  }
}
