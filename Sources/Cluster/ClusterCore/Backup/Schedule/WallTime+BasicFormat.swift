public import Base

/// The basic format of ISO 8601, such as `20260131T120000Z`.
extension WallTime {
  public var basicFormat: String { rfc3339.filter { $0 != "-" && $0 != ":" } }

  /// Fails unless `basicFormat` returns exactly this string.
  init?(basicFormat string: String) {
    var bytes = Array(string.utf8)
    guard bytes.count == 16 else { return nil }
    let (colon, dash) = (UInt8(ascii: ":"), UInt8(ascii: "-"))
    for (offset, byte) in [(13, colon), (11, colon), (6, dash), (4, dash)] {
      bytes.insert(byte, at: offset)
    }
    guard let time = WallTime(rfc3339: Bytes(bytes).text), time.basicFormat == string else {
      return nil
    }
    self = time
  }
}

extension WallTime {
  /// Reads the time at the end of a backup's name, such as `keelson-20260131T120000Z.tar`.
  public init?(backupName name: String) {
    let stems = BackupSeries.Format.allCases.compactMap { name.removingSuffix($0.rawValue) }
    guard let time = stems.first?.split(atLast: "-")?.after else { return nil }
    self.init(basicFormat: String(time))
  }

  /// Returns when a backup was taken: the earlier of the time in its name and its modification
  /// time. Copying a file makes the modification time later, and a host with a wrong clock can put
  /// a future time in the name.
  public static func creationTime(backupName name: String, modified: WallTime) -> WallTime {
    min(WallTime(backupName: name) ?? modified, modified)
  }
}
