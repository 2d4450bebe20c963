import Base

/// A directory of a control plane host that a backup includes. It can be large, so it is not among
/// the cluster files.
public enum HostDataDirectory: Hashable, Sendable, CustomStringConvertible {
  case history
  case addOn(String)

  /// The archive path prefix. Stored format: unknown entries are valid only below `volumesPrefix`.
  public static let prefix = BackupFormat.volumesPrefix + "host/"
  /// The entry with one line for each directory that the backup lacks.
  public static let omissionsPath = prefix + "omitted.txt"

  /// Creates the value for the directory that contains the given archive entry.
  public init?(entry path: String) {
    switch path.removingPrefix(Self.prefix)?.split(byte: "/") ?? [] {
    case let names where names.count > 1 && names[0] == "history": self = .history
    case let names where names.count > 2 && names[0] == "addons": self = .addOn(String(names[1]))
    default: return nil
    }
  }

  public var entryPrefix: String {
    switch self {
    case .history: Self.prefix + "history/"
    case .addOn(let name): Self.prefix + "addons/\(name)/"
    }
  }

  public var description: String {
    switch self {
    case .history: "the cluster history"
    case .addOn(let name): "the data of the add-on \(name)"
    }
  }
}
