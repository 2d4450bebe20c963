public import Base

/// The layout of a backup archive, which is a tar file with these entries in this order:
///
///     manifest.json        the format version and the origin of the backup
///     store/snapshot.db    the store snapshot
///     cluster/...          files of the cluster directory
///     volumes/...          optional volume data
///     SHA256SUMS           the checksum of every other entry, as `sha256sum` prints it
///
/// A tar header contains the size of its entry, but the size of a stream is not known in advance.
/// A large entry is therefore split into `PATH`, `PATH.part000001`, `PATH.part000002` and so on.
public enum BackupFormat {
  public static let manifestPath = "manifest.json"
  public static let snapshotPath = "store/snapshot.db"
  public static let clusterPrefix = "cluster/"
  public static let volumesPrefix = "volumes/"
  static let checksumsPath = "SHA256SUMS"

  static let partBytes = 16 << 20
  static let manifestBytesMax = 1 << 20
  /// Limits the memory for the list of checksums. It allows several terabytes of data.
  static let checksumsBytesMax = 64 << 20

  public static func isEncrypted(start: Bytes) -> Bool { start.hasPrefix(BackupEncryption.magic) }

  static func partPath(_ path: String, part: Int) -> String {
    let digits = String(part)
    let zeros = String(repeating: "0", count: max(0, 6 - digits.count))
    return part == 0 ? path : path + ".part" + zeros + digits
  }

  /// Whether an entry between the manifest and the checksums may have this path.
  public static func isValid(path: String) -> Bool {
    let components = path.split(byte: "/", omittingEmptySubsequences: false)
    let number = path.split(byte: ".").last?.removingPrefix("part") ?? ""
    let isPart = number.utf8.count >= 6 && number.utf8.allSatisfy(\.isDigit)
    guard path.utf8.count <= 1024, !isPart,
      path.utf8.allSatisfy({ (0x20..<0x7F).contains($0) && $0 != UInt8(ascii: "\\") }),
      components.allSatisfy({ !$0.isEmpty && $0 != "." && $0 != ".." })
    else { return false }
    if path == snapshotPath || path.hasPrefix(bytes: volumesPrefix) { return true }
    return path.hasPrefix(bytes: clusterPrefix)
      && includes(clusterFile: String(path.dropFirst(clusterPrefix.count)))
  }

  /// Whether a backup includes this file, given relative to the cluster directory. It omits the
  /// certificates in the subdirectories of `pki`, because each host issues its own.
  public static func includes(clusterFile path: String) -> Bool {
    let components = path.split(byte: "/").map(String.init)
    guard !path.hasSuffix(bytes: ".new") else { return false }
    switch components.first {
    case "pki": return components.count == 2
    case "addons": return components.count >= 3 && components[2] != "data"
    default: return settingsFiles.contains(path)
    }
  }

  public static let settingsFiles = [
    "cluster.json", "servers.json", "certificate-roles.json", "registries.yaml", "scheduler.yaml",
  ]

  static func checksumLine(_ digest: Bytes, path: String) -> Bytes {
    Bytes("\(Hex.encode(digest))  \(path)\n")
  }
}

/// An incremental SHA-256 hash. The caller provides it, because this module cannot use OpenSSL.
public protocol BackupHasher: AnyObject {
  func update(_ bytes: Bytes)
  func finish() -> Bytes
}
