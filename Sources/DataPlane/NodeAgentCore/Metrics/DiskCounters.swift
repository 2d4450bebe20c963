import Base

/// The I/O of one cgroup on one block device.
public struct DiskCounters: Equatable, Sendable {
  /// `MAJOR:MINOR` after parsing. The caller may replace it with the device's path.
  public var device: String
  var reads: Int64 = 0
  var writes: Int64 = 0
  var readBytes: Int64 = 0
  var writtenBytes: Int64 = 0

  /// Parses `io.stat` of cgroup v2, with lines such as `8:0 rbytes=1 wbytes=2 rios=3 wios=4`.
  public static func parseCgroupV2(inIOStat text: String) -> [DiskCounters] {
    text.split(byte: "\n").compactMap { line in
      let columns = line.split(byte: " ")
      func counterValue(_ key: String) -> Int64? {
        columns.first { $0.hasPrefix(key + "=") }.flatMap { Int64($0.dropFirst(key.count + 1)) }
      }
      guard let device = columns.first, let reads = counterValue("rios") else { return nil }
      return DiskCounters(
        device: String(device), reads: reads, writes: counterValue("wios") ?? 0,
        readBytes: counterValue("rbytes") ?? 0, writtenBytes: counterValue("wbytes") ?? 0)
    }
  }

  /// Parses `blkio.throttle.io_serviced` and `blkio.throttle.io_service_bytes` of cgroup v1, with
  /// lines such as `8:0 Read 1`.
  public static func parseCgroupV1(operations: String, bytes: String) -> [DiskCounters] {
    var devices: [String: DiskCounters] = [:]
    func parseCounters(_ text: String, _ fields: [Substring: WritableKeyPath<DiskCounters, Int64>])
    {
      for columns in text.split(byte: "\n").map({ $0.split(byte: " ") }) where columns.count == 3 {
        guard let field = fields[columns[1]], let number = Int64(columns[2]) else { continue }
        let device = String(columns[0])
        devices[device, default: DiskCounters(device: device)][keyPath: field] = number
      }
    }
    parseCounters(operations, ["Read": \.reads, "Write": \.writes])
    parseCounters(bytes, ["Read": \.readBytes, "Write": \.writtenBytes])
    return devices.values.sorted { $0.device < $1.device }
  }
}
