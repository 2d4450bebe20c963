import Base
import ClusterCore
import CommandKit
import Cryptography
import Linux

/// The directory in which a host keeps the automatic backups of one `BackupSeries`.
struct BackupDirectory {
  let path: String
  let series: BackupSeries

  /// Creates the directory, and removes the series' incomplete files. The caller must have a lock
  /// that excludes other writers of the series.
  init(_ path: String, series: BackupSeries) throws {
    self.path = path
    self.series = series
    try MountChecks.requireMounted(path, for: "use the backup directory")
    try CommandError.withContext("cannot use the backup directory \(path)") {
      try Files.makeDirectories(path)
      for name in try Files.list(path)
      where name.hasPrefix(bytes: series.prefix) && name.hasSuffix(bytes: PartialFile.suffix) {
        try Files.remove("\(path)/\(name)")
      }
    }
  }

  func newName(_ format: BackupSeries.Format) throws -> String {
    series.newName(among: try Files.list(path), at: Machine.wallTime(), format)
  }

  /// Deletes the files that `expired` selects among all names in the directory.
  func prune(_ expired: ([String]) throws -> [String]) throws {
    try CommandError.withContext("cannot delete expired backups in \(path)") {
      for name in try expired(Files.list(path)) {
        do throws(Errno) {
          try Files.remove("\(path)/\(name)")
        } catch {
          // Another host that shares the directory may have deleted it.
          if error != .notFound { throw error }
        }
      }
    }
  }

  static func fileName(of path: String) -> String {
    path.split(atLast: "/").map { String($0.after) } ?? path
  }
}

extension ClusterPlan {
  func backupSeries(_ kind: BackupSeries.Kind) -> BackupSeries {
    backupSeries(kind, host: hostName)
  }

  func backupSeries(_ kind: BackupSeries.Kind, host: String) -> BackupSeries {
    let id = Hex.encode(Digest.hash(Bytes(token), .sha256).prefix(4))
    return BackupSeries(kind, host: host, clusterID: id)
  }
}
