import Base
import Linux
import NodeAgentCore

/// Reads the host's available memory, disk space and process IDs.
struct HostResourceReader {
  let nodeDirectory: String
  let imageDirectory: String

  /// Omits signals that cannot be read, so they cause no eviction. For example, the image directory
  /// does not exist before the first pull.
  func readAvailableResources() -> [PressureSignal: AvailableResource] {
    var resources: [PressureSignal: AvailableResource] = [:]
    resources[.memory] = try? Self.readAvailableMemory()
    resources[.processes] = try? Self.readAvailablePIDs()
    let disks: [(String, bytes: PressureSignal, inodes: PressureSignal)] = [
      (nodeDirectory, .nodeBytes, .nodeInodes), (imageDirectory, .imageBytes, .imageInodes),
    ]
    for (directory, bytes, inodes) in disks {
      guard let space = try? Files.fileSystemSpace(directory) else { continue }
      resources[bytes] = AvailableResource(space.availableBytes, of: space.totalBytes)
      resources[inodes] = AvailableResource(space.freeInodes, of: space.totalInodes)
    }
    return resources
  }

  /// Whether removing images would free any of this resource.
  func isUsedByImages(_ signal: PressureSignal) -> Bool {
    guard signal.pressure == .disk else { return false }
    let isSameDisk = try? Files.status(nodeDirectory).device == Files.status(imageDirectory).device
    return !signal.isUsedByPods || isSameDisk == true
  }

  private static func readAvailableMemory() throws(Errno) -> AvailableResource? {
    let kibibytes = try HostInfo.readMemoryInfo()
    guard let available = kibibytes["MemAvailable"], let total = kibibytes["MemTotal"] else {
      return nil
    }
    return AvailableResource(available: available << 10, capacity: total << 10)
  }

  static func pidCapacity() throws(Errno) -> Int64? {
    guard let idsMax = try HostInfo.readNumber("/proc/sys/kernel/pid_max"),
      let threadsMax = try HostInfo.readNumber("/proc/sys/kernel/threads-max")
    else { return nil }
    return min(idsMax, threadsMax)
  }

  /// Every thread uses a PID. The thread count follows the slash in /proc/loadavg.
  private static func readAvailablePIDs() throws(Errno) -> AvailableResource? {
    let count = try Files.read("/proc/loadavg").text.drop { $0 != "/" }.dropFirst()
    guard let threads = Int64(count.prefix { $0 != " " }), let capacity = try pidCapacity()
    else { return nil }
    return AvailableResource(available: max(0, capacity - threads), capacity: capacity)
  }
}

extension AvailableResource {
  fileprivate init(_ available: UInt64, of capacity: UInt64) {
    self.init(available: Int64(clamping: available), capacity: Int64(clamping: capacity))
  }
}
