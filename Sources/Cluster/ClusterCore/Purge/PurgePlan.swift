import Base

/// The entries that the deletion of a cluster removes from its directory, and those that it keeps.
public struct PurgePlan: Sendable {
  /// A path that is relative to the cluster directory.
  public struct Entry: Hashable, Sendable {
    public let path: String
    public let kind: ClusterLayout.Kind

    public init(_ path: String, _ kind: ClusterLayout.Kind) {
      (self.path, self.kind) = (path, kind)
    }
  }

  /// The entries to remove, in order. A directory follows its contents, and `cluster.json` is last,
  /// so that an interrupted purge can be repeated.
  public let removals: [Entry]
  /// The entries that stay, without the directories that contain them.
  public let kept: [Entry]

  /// The removals that need the user's confirmation.
  public var losses: [Entry] {
    removals.filter { [.volume, .backup, .backupKey].contains($0.kind) }
  }

  /// `deletesData` selects volumes and add-on data.
  public init(_ entries: [Entry], deletesData: Bool, deletesBackups: Bool) {
    // Another file among the backups may be a manual backup, or that of an earlier cluster.
    let keepsBackups =
      !deletesBackups
      || entries.contains { $0.kind == .foreign && $0.path.hasPrefix(bytes: "backups/") }
    func isKept(_ entry: Entry) -> Bool {
      switch entry.kind {
      case .directory, .state: false
      case .volume, .otherData: !deletesData
      case .backup: !deletesBackups
      case .backupKey: keepsBackups
      case .foreign: true
      }
    }
    let kept = entries.filter(isKept)
    self.kept = kept
    removals = entries.filter { entry in
      !isKept(entry) && !kept.contains { $0.path.hasPrefix(bytes: entry.path + "/") }
    }.sorted { (Self.rank(of: $0), $1.path) < (Self.rank(of: $1), $0.path) }
  }

  /// The records go last. A node that is not in `cluster.json` is known by its `pods` directory.
  private static func rank(of entry: Entry) -> Int {
    if ["cluster.json", "kept-by-reset"].contains(entry.path) { return 3 }
    return entry.kind == .directory ? 2 : entry.path.hasSuffix(bytes: "/pods") ? 1 : 0
  }
}
