import Base
public import JSON

/// The record of a restore that has started to change a host and has not finished.
public struct RestoreJournal: Hashable, Sendable {
  /// The `BackupManifest.identifier` of the archive.
  public var archive: String
  /// Whether the cluster directory was empty before the first attempt.
  public var isNewHost: Bool
  /// Whether all restored data is in place, so that only the start remains.
  public var isInstalled = false

  public init(archive: String, isNewHost: Bool) {
    (self.archive, self.isNewHost) = (archive, isNewHost)
  }

  public init?(_ json: JSONValue?) {
    guard let archive = json?["archive"]?.string, let isNewHost = json?["isNewHost"]?.bool else {
      return nil
    }
    self.init(archive: archive, isNewHost: isNewHost)
    isInstalled = json?["isInstalled"]?.bool == true
  }

  public var json: JSONValue {
    ["archive": .string(archive), "isNewHost": .bool(isNewHost), "isInstalled": .bool(isInstalled)]
  }
}

extension BackupManifest {
  /// Distinguishes this backup from every other.
  public var identifier: String { "\(cluster)/\(host)/\(created.milliseconds)" }
}
