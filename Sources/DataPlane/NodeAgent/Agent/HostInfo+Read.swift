import Base
import Linux
import NodeAgentCore

extension HostInfo {
  /// Reads the host information from /proc and /etc. `directory` is the one that pods write to.
  static func read(directory: String) throws(Errno) -> HostInfo {
    var info = HostInfo(
      hostName: try Machine.hostName(), processors: Machine.processorCount,
      memoryKibibytes: try readMemoryInfo()["MemTotal"] ?? 0)
    info.storageKibibytes = Int64(clamping: try Files.fileSystemSpace(directory).totalBytes / 1024)
    info.kernel = try readFirstLine("/proc/sys/kernel/osrelease")
    info.system = try readOperatingSystemName()
    info.architecture = hostArchitecture
    info.boot = try HostBootIdentity.bootID()
    let machineFiles = ["/etc/machine-id", "/var/lib/dbus/machine-id"]
    info.machineID = readFirstIdentifier(in: machineFiles)
    // Like the kubelet, fall back to the machine ID if the firmware provides none.
    info.systemUUID = readFirstIdentifier(
      in: ["/sys/class/dmi/id/product_uuid", "/proc/device-tree/system-id"] + machineFiles)
    info.runtimeVersion = "process://1"
    return info
  }

  /// Returns the values of /proc/meminfo, in KiB.
  static func readMemoryInfo() throws(Errno) -> [String: Int64] {
    var values: [String: Int64] = [:]
    for line in try Files.read("/proc/meminfo").text.split(byte: "\n") {
      let fields = line.split(whereSeparator: { $0 == " " || $0 == ":" })
      if fields.count >= 2 { values[String(fields[0])] = Int64(fields[1]) }
    }
    return values
  }

  static func readNumber(_ path: String) throws(Errno) -> Int64? { Int64(try readFirstLine(path)) }

  /// The host's architecture, as named by Go and Kubernetes.
  static var hostArchitecture: String {
    #if arch(x86_64)
      "amd64"
    #elseif arch(arm64)
      "arm64"
    #else
      "unknown"
    #endif
  }

  /// Returns the ID in the first of the files that is readable and not empty.
  private static func readFirstIdentifier(in paths: [String]) -> String {
    let found = paths.lazy.map { Files.readKernelFile($0).prefix { $0 != "\n" && $0 != "\0" } }
    return String(found.first { !$0.isEmpty } ?? "")
  }

  private static func readFirstLine(_ path: String) throws(Errno) -> String {
    String(try Files.read(path).text.split(byte: "\n").first ?? "")
  }

  private static func readOperatingSystemName() throws(Errno) -> String {
    let text = try Files.readIfExists("/etc/os-release")?.text ?? ""
    let line = text.split(byte: "\n").first { $0.hasPrefix("PRETTY_NAME=") }
    return line.map { String($0.dropFirst("PRETTY_NAME=".count).filter { $0 != "\"" }) } ?? "Linux"
  }
}
