import Base
import ClusterCore

/// A store, modeled as a single linearizable value. Replication is tested separately, by the
/// `store` scenario.
struct ModelClusterStore {
  var members: [StoreMemberJoinPlan.MemberEntry] = []
  private(set) var records = HostRecords()
  var caBundle: ModelCABundle? { didSet { revision += 1 } }
  /// The value that a user has written last.
  var userValue = 0
  /// Increases with each change that a host agent watches.
  private(set) var revision = 1

  /// The voting members. A new member votes only after it has started, which sets its name.
  var voters: [StoreMemberJoinPlan.MemberEntry] { members.filter { !$0.name.isEmpty } }

  mutating func commit(_ writes: [HostRecords.Write]) {
    for write in writes { records.apply(write) }
    revision += 1
  }

  func memberPlan(for host: HostRecord) -> StoreMemberJoinPlan {
    StoreMemberJoinPlan(
      name: host.name + "-store", peerURL: "\(host.address.bits)", members: members)
  }
}

/// A backup archive.
struct ModelBackup {
  let manifest: BackupManifest
  let files: ModelHost.Files
  let store: ModelClusterStore
}
