public import Base

/// The basic format of ISO 8601, such as `20260131T120000Z`.
extension WallTime {
  public var basicFormat: String { rfc3339.filter { $0 != "-" && $0 != ":" } }

  /// Reads the time at the end of a backup's name, such as `keelson-20260131T120000Z.tar`.
  public init?(backupName name: String) {
    guard let (stamp, suffix) = name.split(atLast: "-")?.after.split(atFirst: "."),
      BackupSeries.Format(rawValue: ".\(suffix)") != nil, stamp.utf8.count == 16
    else { return nil }
    var bytes = Array(stamp.utf8)
    let (colon, dash) = (UInt8(ascii: ":"), UInt8(ascii: "-"))
    for (offset, byte) in [(13, colon), (11, colon), (6, dash), (4, dash)] {
      bytes.insert(byte, at: offset)
    }
    self.init(rfc3339: Bytes(bytes).text)
    guard basicFormat == stamp else { return nil }
  }

  /// Returns when a backup was taken: the earlier of the time in its name and its modification
  /// time. Copying a file makes the modification time later, and a host with a wrong clock can put
  /// a future time in the name.
  public static func creationTime(backupName name: String, modified: WallTime) -> WallTime {
    min(WallTime(backupName: name) ?? modified, modified)
  }
}
