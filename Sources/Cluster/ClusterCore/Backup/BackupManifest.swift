public import Base
import JSON

/// The first entry of a backup archive: its format version and its origin.
public struct BackupManifest: Hashable, Sendable {
  /// The Keelson version that wrote the archive.
  public var version: String
  public var created: WallTime
  /// The `token` in `cluster.json`, which identifies the cluster and is not secret.
  public var cluster: String
  /// The hostname and the cluster directory of the host that wrote the archive.
  public var host: String
  public var directory: String
  /// The store revision when the backup started. The snapshot can be slightly newer.
  public var revision: Int64

  private static let formatPrefix = "keelson.backup/"

  public init(
    version: String, created: WallTime, cluster: String, host: String, directory: String,
    revision: Int64
  ) {
    (self.version, self.created, self.cluster) = (version, created, cluster)
    (self.host, self.directory, self.revision) = (host, directory, revision)
  }

  init(decoding bytes: Bytes) throws(BackupArchiveError) {
    guard let json = try? JSONValue(parsing: bytes) else {
      throw .damaged("\(BackupFormat.manifestPath) is not valid JSON")
    }
    guard let format = json["format"]?.string, format.hasPrefix(bytes: Self.formatPrefix) else {
      throw .notAnArchive
    }
    guard format == Self.formatPrefix + "1" else { throw .newerFormat }
    guard let version = json["version"]?.string, let cluster = json["cluster"]?.string,
      let host = json["host"]?.string, let directory = json["directory"]?.string,
      let created = json["createdMilliseconds"]?.int64, (0..<1 << 43).contains(created),
      let revision = json["revision"]?.int64, revision >= 0
    else { throw .damaged("a field of \(BackupFormat.manifestPath) is missing or invalid") }
    self.init(
      version: version, created: WallTime(milliseconds: created), cluster: cluster, host: host,
      directory: directory, revision: revision)
  }

  var encoded: Bytes {
    let json: JSONValue = [
      "format": .string(Self.formatPrefix + "1"), "version": .string(version),
      "createdMilliseconds": .number(JSONNumber(created.milliseconds)),
      "cluster": .string(cluster), "host": .string(host), "directory": .string(directory),
      "revision": .number(JSONNumber(revision)),
    ]
    return Bytes(json.text(.indented) + "\n")
  }
}
