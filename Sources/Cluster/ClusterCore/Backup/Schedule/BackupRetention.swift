import Base
import JSON

/// The decision which of a host's scheduled backups expire in one destination.
///
/// The last backup with a copy of a volume never expires while later backups fail to copy it.
public struct BackupRetention: Hashable, Sendable {
  /// The backup of the previous decision.
  private var previous: String?
  /// The last backup with a copy of each volume that `previous` lacks.
  private var lastCopies: [String: String]

  init(_ json: JSONValue?) {
    (previous, lastCopies) = (json?["previous"]?.string, json?["lastCopies"]?.stringsByName ?? [:])
  }

  var json: JSONValue {
    ["previous": .optional(previous), "lastCopies": .strings(byName: lastCopies)]
  }

  /// Returns the files to delete after the backup `newest`, which failed to copy `missingVolumes`.
  public mutating func expired(
    among names: [String], of series: BackupSeries, newest: String, missingVolumes: [String],
    settings: BackupSettings, currentHosts: Set<String>
  ) -> [String] {
    let existing = Set(names).subtracting([newest])
    let fallback = existing.filter { series.time(of: $0) != nil }.max()
    lastCopies = missingVolumes.reduce(into: [:]) { copies, volume in
      copies[volume] = [lastCopies[volume], previous, fallback].compactMap(\.self)
        .first(where: existing.contains)
    }
    previous = newest
    let kept = Set(lastCopies.values)
    // After a restore on a new host, only a removed host's backups may have a missing volume.
    return series.expired(
      among: names, newest: newest, retention: settings.retention,
      currentHosts: missingVolumes.isEmpty ? currentHosts : nil
    ).filter { !kept.contains($0) }
  }
}
