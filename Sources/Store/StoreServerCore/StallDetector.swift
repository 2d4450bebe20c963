import Base
public import EtcdAPI
import Raft

/// The reason why a running member is not ready.
public enum StallReason: Hashable, Sendable {
  /// A write to this member's disk is overdue.
  case disk
  /// A write to this member's disk is overdue, and other members can serve its clients.
  case ownDisk
  /// The log has entries that a quorum does not commit.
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
  /// A member's state at a tick.
  struct Observation {
    /// The oldest disk request that has not completed.
    var diskRequest: DiskToken?
    var commitIndex: LogIndex
    var lastIndex: LogIndex
    var hasLeader: Bool
    var isLeader: Bool
  }

  private(set) var stall: StallReason?
  private let timeoutTicks: Int
  private var diskRequest: DiskToken?
  private var diskTicks = 0
  private var commitIndex = LogIndex.zero
  private var commitTicks = 0
  /// The last log index when the current measurement of the other members' disks started.
  private var measuredFrom: LogIndex?

  /// `timeoutTicks` is the election timeout, but at least one second.
  init(timeoutTicks: Int) {
    self.timeoutTicks = timeoutTicks
  }

  /// Counts a tick. Returns true if a leader must propose an entry to measure the other disks.
  mutating func tick(_ member: Observation) -> Bool {
    if member.diskRequest == nil || member.diskRequest != diskRequest {
      (diskRequest, diskTicks, measuredFrom, stall) = (member.diskRequest, 0, nil, nil)
    } else {
      diskTicks += 1
    }
    let isWaiting = member.hasLeader && member.commitIndex < member.lastIndex
    commitTicks = isWaiting && member.commitIndex == commitIndex ? commitTicks + 1 : 0
    commitIndex = member.commitIndex

    // An election needs two syncs within its timeout. If all disks are slow, a new leader could
    // not be elected, so the others must commit a new entry within half of that time.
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
