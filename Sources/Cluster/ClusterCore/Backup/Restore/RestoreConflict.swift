public import Base
public import JSON

/// One host's saved state about a conflict between a restored cluster and the original cluster.
///
/// A cluster is serving if it has a quorum and a connected node. If the original has been serving
/// since the restore, it has data and workloads that the restored cluster lacks, so it keeps
/// running, and both clusters report the conflict. Otherwise, the original stops.
public struct RestoreConflict: Hashable, JSONRecord {
  /// When this host last restored a backup.
  public var restored: WallTime?
  /// When this host last observed that its cluster had a quorum and a connected node.
  public var lastServingTime: WallTime?
  /// The address of the restored host that replaced this one. While it is set, this host must not
  /// start.
  public var replacedBy: IPv4Address?
  private var other: IPv4Address?
  private var otherSeen: WallTime?

  /// How long a cluster that starts after the restore is given to be notified of it by
  /// `RestoreNotifier`. Reaching a quorum during this time does not count as serving.
  public static let startupPeriod = Duration.seconds(30)
  private static let observationTTL = Duration.seconds(30)

  public init(_ json: JSONValue? = .none) { _ = readMembers(of: json) }

  public static let jsonDefaults = RestoreConflict()
  public static let jsonMembers: Members = [
    .optional("restored", \.restored), .optional("lastServed", \.lastServingTime),
    .optional("replacedBy", \.replacedBy), .optional("other", \.other),
    .optional("otherSeen", \.otherSeen),
  ]

  // MARK: - The restored cluster

  /// The seconds since the restore. Hosts exchange an age, because their clocks can differ.
  public func restoreAge(at now: WallTime) -> Int64? {
    restored.map { (now.milliseconds - $0.milliseconds) / 1000 }
  }

  // MARK: - The original cluster

  /// Returns the time of another host's restore. A restore of unknown age counts as very old.
  public static func restoreTime(age: Int64?, now: WallTime) -> WallTime {
    guard let age, (0..<1 << 40).contains(age) else { return WallTime(milliseconds: 0) }
    return WallTime(milliseconds: now.milliseconds - age * 1000)
  }

  /// Returns whether this host's cluster has been serving since the time `restore`, in which case
  /// this host keeps running.
  public func wasClusterServing(since restore: WallTime, bug: LifecycleBug? = nil) -> Bool {
    !bug.is(.restoreStopsServingCluster) && lastServingTime.map { $0 >= restore } == true
  }

  /// Records that the cluster has a quorum and a connected node. `uptime` is that of the server
  /// that has been running for the longest time.
  public mutating func recordClusterServing(uptime: Duration, restore: WallTime?, now: WallTime) {
    let age = restore.map { Duration.milliseconds(now.milliseconds - $0.milliseconds) }
    if uptime >= min(age ?? Self.startupPeriod, Self.startupPeriod) { lastServingTime = now }
  }

  /// Records the user's decision to run this host despite all earlier restores.
  public mutating func ignoreRestore(now: WallTime) { (replacedBy, lastServingTime) = (nil, now) }

  // MARK: - Both clusters

  /// Records that the other cluster is running. To avoid disk writes, a recent timestamp is kept.
  public mutating func recordOtherCluster(at address: IPv4Address, now: WallTime) {
    if !wasOtherClusterSeen(within: Self.observationTTL / 3, now) {
      (other, otherSeen) = (address, now)
    }
  }

  /// Returns a host of the other cluster, if that is still running.
  public func otherClusterAddress(at now: WallTime) -> IPv4Address? {
    wasOtherClusterSeen(within: Self.observationTTL, now) ? other : nil
  }

  private func wasOtherClusterSeen(within duration: Duration, _ now: WallTime) -> Bool {
    otherSeen.map { (0..<duration.milliseconds).contains(now.milliseconds - $0.milliseconds) }
      == true
  }
}
