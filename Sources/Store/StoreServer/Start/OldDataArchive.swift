import Base
import Linux

/// Moves the files of a data directory into a subdirectory. The directory itself stays, because it
/// may be a mount point.
enum OldDataArchive {
  /// The directory that exists in the root of a new file system.
  static let lostAndFound = "lost+found"
  static let prefix = "before-"

  /// Moves everything except `retained` into `before-REASON-TIME` and returns that directory, or
  /// nil if there was nothing to move. The file that records a use of `--force-new-cluster` stays,
  /// because the flag may still be set. Generated certificates stay, because clients may trust
  /// them.
  static func archiveFiles(
    in directory: String, before reason: String, keeping retained: String
  ) throws(Errno) -> String? {
    let names = try Files.list(directory).filter { name in
      ![
        lostAndFound, retained, ForceNewClusterOperation.marker,
        GeneratedCertificate.parentDirectory,
      ].contains(name) && !name.hasPrefix(prefix)
    }
    guard !names.isEmpty else { return nil }
    let archivePath = "\(directory)/\(prefix)\(reason)-\(Machine.wallTime().milliseconds)"
    try Files.makeDirectory(archivePath)
    try moveFiles(names, from: directory, to: archivePath)
    return archivePath
  }

  /// Moves the files, with the `member` file last so that no member can start from a partial set.
  static func moveFiles(_ names: [String], from source: String, to target: String) throws(Errno) {
    for name in names.filter({ $0 != "member" }) + names.filter({ $0 == "member" }) {
      try Files.rename("\(source)/\(name)", to: "\(target)/\(name)")
      try Files.syncDirectory(target)
    }
    try Files.syncDirectory(source)
  }
}
