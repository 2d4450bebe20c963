import Base
import Linux

/// Puts the files of a data directory aside, into a folder within it. The directory itself stays,
/// since it may be a mount point.
enum OldDataArchive {
  /// A file system of its own has this folder from the start.
  static let lostAndFound = "lost+found"
  static let prefix = "before-"

  /// Moves everything but `retained` into `before-OCCASION-TIME`, and returns that folder; nil where
  /// there was nothing to move. The marker of a rescue stays, since the flag may still be set.
  /// Generated certificates stay, since clients may trust them.
  static func archive(
    in directory: String, before reason: String, keeping retained: String
  ) throws(Errno) -> String? {
    let names = try Files.list(directory).filter { name in
      ![lostAndFound, retained, ForceNewCluster.marker, GeneratedCertificate.parentDirectory]
        .contains(name)
        && !name.hasPrefix(prefix)
    }
    guard !names.isEmpty else { return nil }
    let archivePath = "\(directory)/\(prefix)\(reason)-\(Machine.wallTime().milliseconds)"
    try Files.makeDirectory(archivePath)
    try move(names, from: directory, to: archivePath)
    return archivePath
  }

  /// The file that names the member moves last, so that no member starts from half of the files.
  static func move(_ names: [String], from source: String, to target: String) throws(Errno) {
    for name in names.filter({ $0 != "member" }) + names.filter({ $0 == "member" }) {
      try Files.rename("\(source)/\(name)", to: "\(target)/\(name)")
      try Files.syncDirectory(target)
    }
    try Files.syncDirectory(source)
  }
}
