import Base
import Linux
import NodeAgentCore

extension HostFacts {
  /// From /proc and /etc. `folder`: where pods write.
  static func read(folder: String) throws(Errno) -> HostFacts {
    var facts = HostFacts(
      hostName: try Machine.hostName(), processors: Machine.processorCount,
      memoryKibibytes: try memory()["MemTotal"] ?? 0)
    facts.storageKibibytes = Int64(clamping: try Files.space(folder).totalBytes / 1024)
    facts.kernel = try line("/proc/sys/kernel/osrelease")
    facts.system = try systemName()
    facts.architecture = ownArchitecture
    facts.boot = try HostIdentity.boot()
    let machineFiles = ["/etc/machine-id", "/var/lib/dbus/machine-id"]
    facts.machineID = identifier(in: machineFiles)
    // Like the kubelet, fall back to the machine ID if the firmware provides none.
    facts.systemUUID = identifier(
      in: ["/sys/class/dmi/id/product_uuid", "/proc/device-tree/system-id"] + machineFiles)
    facts.runtimeVersion = "process://1"
    return facts
  }

  /// /proc/meminfo, kibibytes.
  static func memory() throws(Errno) -> [String: Int64] {
    var values: [String: Int64] = [:]
    for line in try Files.read("/proc/meminfo").text.split(byte: "\n") {
      let words = line.split(whereSeparator: { $0 == " " || $0 == ":" })
      if words.count >= 2 { values[String(words[0])] = Int64(words[1]) }
    }
    return values
  }

  static func number(_ path: String) throws(Errno) -> Int64? { Int64(try line(path)) }

  /// As Go and Kubernetes name it.
  static var ownArchitecture: String {
    #if arch(x86_64)
      "amd64"
    #elseif arch(arm64)
      "arm64"
    #else
      "unknown"
    #endif
  }

  /// Returns the ID in the first of the files that is readable and not empty.
  private static func identifier(in paths: [String]) -> String {
    let found = paths.lazy.map { Files.kernelText($0).prefix { $0 != "\n" && $0 != "\0" } }
    return String(found.first { !$0.isEmpty } ?? "")
  }

  private static func line(_ path: String) throws(Errno) -> String {
    String(try Files.read(path).text.split(byte: "\n").first ?? "")
  }

  private static func systemName() throws(Errno) -> String {
    do throws(Errno) {
      for line in try Files.read("/etc/os-release").text.split(byte: "\n") {
        guard line.hasPrefix("PRETTY_NAME=") else { continue }
        return String(line.dropFirst("PRETTY_NAME=".count).filter { $0 != "\"" })
      }
      return "Linux"
    } catch {
      if error == .notFound { return "Linux" }
      throw error
    }
  }
}
