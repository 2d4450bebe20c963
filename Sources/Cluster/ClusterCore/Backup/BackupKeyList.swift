import Base

/// The keys that clusters have created for their backups, and which keys the user has exported.
///
/// The text has the lines `KEY # CLUSTER` and `# exported FINGERPRINT # CLUSTER`, so the file also
/// works as a `--passphrase-file`. A directory keeps the keys of its earlier clusters, because
/// their backups may still exist. Lines are never removed, so copies merge without conflicts.
public struct BackupKeyList: Equatable, Sendable {
  /// The store key with the cluster's lines, from which its control plane hosts learn them.
  public static let storeKey = "/backup-key"

  private var lines: [String]
  private let suffix: String

  /// `cluster` identifies the cluster to which the other members of this type refer.
  public init(_ text: String, cluster: String) {
    lines = text.split(byte: "\n").map(String.init)
    suffix = " # " + cluster
  }

  public var text: String { lines.map { $0 + "\n" }.joined() }

  /// The list without the lines of other clusters.
  public var ownLines: BackupKeyList {
    var list = self
    list.lines.removeAll { !$0.hasSuffix(bytes: suffix) }
    return list
  }

  /// The cluster's keys, of which the first encrypts. There are several only if hosts have created
  /// one while the store had no quorum.
  public var keys: [String] {
    lines.compactMap { $0.removingSuffix(suffix) }.filter { Hex.decode($0)?.count == 32 }
  }

  public func isExported(fingerprint: String) -> Bool {
    lines.contains("# exported " + fingerprint + suffix)
  }

  public mutating func add(key: String) { add(line: key + suffix) }

  public mutating func markExported(fingerprint: String) {
    add(line: "# exported " + fingerprint + suffix)
  }

  /// Returns this list, followed by the lines that only `other` has.
  public func merging(_ other: BackupKeyList) -> BackupKeyList {
    var list = self
    for line in other.lines { list.add(line: line) }
    return list
  }

  private mutating func add(line: String) {
    if !lines.contains(line) { lines.append(line) }
  }
}
