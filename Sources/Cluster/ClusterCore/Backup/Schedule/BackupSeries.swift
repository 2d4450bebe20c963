public import Base

/// The automatic backups of one kind from one host of one cluster. Retention applies to each series
/// separately, and recognizes its files by their names:
///
///     scheduled-c1-0a1b2c3d-20260131T120000Z.tar
public struct BackupSeries: Hashable, Sendable {
  public let prefix: String
  private let clusterID: String

  /// The minimum age at which the backups of a removed host expire. It protects the backups of the
  /// original cluster after a test restore, which creates a second cluster with the same ID that
  /// considers the original hosts removed.
  private static let removedHostAge = Duration.seconds(30 * 86_400)

  public enum Format: String, CaseIterable, Sendable {
    case archive = ".tar"
    case encryptedArchive = ".tar.enc"
    case storeSnapshot = ".db"
  }

  public enum Kind: String, CaseIterable, Sendable {
    case scheduled
    case preUpgrade = "pre-upgrade"
  }

  /// `clusterID` distinguishes clusters that have the same host name and share a directory or a
  /// bucket.
  public init(_ kind: Kind, host: String, clusterID: String) {
    prefix = "\(kind.rawValue)-\(host)-\(clusterID)-"
    self.clusterID = clusterID
  }

  public func fileName(at time: WallTime, _ format: Format) -> String {
    prefix + time.basicFormat + format.rawValue
  }

  /// Returns the name for a new backup. Names have a resolution of one second, so one that directly
  /// follows another gets the next free second, which keeps the names in order.
  public func newName(among names: [String], at now: WallTime, _ format: Format) -> String {
    let taken = Set(names.compactMap(creationTime).map { $0.milliseconds / 1000 })
    var second = now.milliseconds / 1000
    // A time that is more than a minute ahead is from before the clock was set back.
    second = taken.filter((second..<second + 60).contains).max() ?? second
    while taken.contains(second) { second += 1 }
    return fileName(at: WallTime(milliseconds: second * 1000), format)
  }

  /// Returns nil if the file does not belong to this series.
  public func creationTime(of name: String) -> WallTime? {
    name.removingPrefix(prefix)?.contains(byte: "-") == false ? WallTime(backupName: name) : nil
  }

  /// Returns the files to delete after the backup `newest` has succeeded. The result never includes
  /// `newest`.
  ///
  /// If `currentHosts` is given, the result includes the old backups of removed hosts, provided
  /// that this series has `retention` newer backups.
  public func expiredBackups(
    among names: [String], newest: String, retention: Int, currentHosts: Set<String>? = nil
  ) -> [String] {
    guard let latest = creationTime(of: newest), names.contains(exactly: newest) else { return [] }
    let others = names.compactMap { name in creationTime(of: name).map { (name: name, time: $0) } }
      .filter { $0.name != newest }.sorted { $0.time < $1.time }
    // Backups with a later time were taken before the clock was set back. They must expire too.
    let oldestFirst = others.filter { $0.time > latest } + others.filter { $0.time <= latest }
    let expiredNames = oldestFirst.dropLast(max(0, retention - 1)).map(\.name)
    let retainedTimes = oldestFirst.suffix(max(0, retention - 1)).map(\.time) + [latest]
    guard let currentHosts, retainedTimes.count >= retention else { return expiredNames }
    let aged = WallTime(milliseconds: latest.milliseconds - Self.removedHostAge.milliseconds)
    let limit = retainedTimes.reduce(aged, min)
    return expiredNames
      + names.filter { name in
        hostAndTime(of: name).map { !currentHosts.contains($0.host) && $0.time < limit } ?? false
      }
  }

  /// Returns nil unless the file is an automatic backup of this cluster.
  public func hostAndTime(of name: String) -> (host: String, time: WallTime)? {
    guard let stem = name.split(atLast: "-")?.before.removingSuffix("-" + clusterID),
      let host = Kind.allCases.compactMap({ stem.removingPrefix($0.rawValue + "-") }).first
    else { return nil }
    return WallTime(backupName: name).map { (host, $0) }
  }
}
