import Base
public import EtcdAPI
import Raft

/// The reason why a running member is not ready.
public enum StallReason: Hashable, Sendable {
  /// A write to this member's disk is overdue.
  case disk
  /// A write to this member's disk is overdue, and other members can serve its clients.
  case ownDisk
  /// The log has entries that a quorum has not committed in time.
  case commit

  /// The error status for health checks and rejected requests.
  public var status: EtcdStatus {
    switch self {
    case .disk, .ownDisk: .diskStalled
    case .commit: EtcdStatus(code: 14, text: "etcdserver: a quorum is not committing writes")
    }
  }
}

/// A detector of disk writes and commits that take too long.
///
/// It counts ticks, so a suspended process does not mistake the suspension for a stall.
struct StallDetector {
  struct MemberStatus {
    /// The oldest disk request that has not completed.
    var diskRequest: DiskRequestID?
    var commitIndex: LogIndex
    var lastIndex: LogIndex
    var hasLeader: Bool
    var isLeader: Bool
  }

  private(set) var stall: StallReason?
  private let timeoutTicks: Int
  private var diskRequest: DiskRequestID?
  private var diskTicks = 0
  private var commitIndex = LogIndex.zero
  private var commitTicks = 0
  /// The last log index at the start of the current test of whether the other members can still
  /// commit entries.
  private var measuredFrom: LogIndex?

  /// `timeoutTicks` is the election timeout, but at least one second.
  init(timeoutTicks: Int) {
    self.timeoutTicks = timeoutTicks
  }

  /// Returns true if this member is the leader and must propose an entry to test how fast the other
  /// members' disks are.
  mutating func tick(_ member: MemberStatus) -> Bool {
    if member.diskRequest == nil || member.diskRequest != diskRequest {
      (diskRequest, diskTicks, measuredFrom, stall) = (member.diskRequest, 0, nil, nil)
    } else {
      diskTicks += 1
    }
    let isWaiting = member.hasLeader && member.commitIndex < member.lastIndex
    commitTicks = isWaiting && member.commitIndex == commitIndex ? commitTicks + 1 : 0
    commitIndex = member.commitIndex

    // An election needs two syncs within the election timeout, so no new leader could be elected if
    // all disks are slow. The other members therefore count as fast only if they commit a new entry
    // within half of that timeout.
    let areOthersFast = measuredFrom.map { member.commitIndex > $0 } ?? false
    let isLeftBehind = member.hasLeader && !member.isLeader && diskTicks >= 7 * timeoutTicks
    if stall == .ownDisk || areOthersFast || isLeftBehind {
      stall = .ownDisk
      return false
    }
    stall = diskTicks >= 3 * timeoutTicks ? .disk : commitTicks >= 3 * timeoutTicks ? .commit : nil
    let overdue = diskTicks - 2 * timeoutTicks
    guard overdue >= 0, overdue.isMultiple(of: max(1, timeoutTicks / 2)) else { return false }
    measuredFrom = member.lastIndex
    return member.isLeader && !isWaiting
  }
}
