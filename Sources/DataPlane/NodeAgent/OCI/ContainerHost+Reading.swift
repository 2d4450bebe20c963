import Base
import Linux
import NodeAgentCore

extension ContainerHostProperties {
  /// The entries of /dev that are private to each container.
  private static let privateEntries: Set<String> = [
    "/dev/console", "/dev/mqueue", "/dev/ptmx", "/dev/pts", "/dev/shm",
  ]

  /// Reads the host information from /proc and /sys, as seen by the calling process.
  static func read(podGroup: Cgroup, withDevices: Bool) throws(Errno) -> ContainerHostProperties {
    let kibibytes = Int64(firstField(after: "MemTotal:", in: "/proc/meminfo")) ?? 0
    var host = ContainerHostProperties(
      architecture: HostInfo.hostArchitecture, memoryBytes: kibibytes << 10)
    host.capabilities = ownCapabilities
    host.ownOOMScore = Int(firstField(after: "", in: "/proc/self/oom_score_adj")) ?? 0
    host.cgroups = podGroup.version
    host.hasSwapAccounting = podGroup.hasControllerFile(podGroup.version.swapFile)
    host.modules = ownModules
    if withDevices { host.devices = try findDevices(in: "/dev") }
    return host
  }

  /// The security modules at the time when this process first needed them.
  static let ownModules = SecurityModules(
    hasAppArmor: firstField(after: "", in: "/sys/module/apparmor/parameters/enabled") == "Y",
    enforcesSELinux: hasSELinux && firstField(after: "", in: "/sys/fs/selinux/enforce") != "0")
  static let hasSELinux = Files.exists("/sys/fs/selinux/enforce")

  /// The effective capabilities of this process, which never change.
  static let ownCapabilities = capabilities(ofProcess: "self") ?? Capabilities(rawValue: 0)

  /// The effective capabilities of a process in /proc, or nil if it has exited.
  static func capabilities(ofProcess name: String) -> Capabilities? {
    UInt64(firstField(after: "CapEff:", in: "/proc/\(name)/status"), radix: 16)
      .map(Capabilities.init(rawValue:))
  }

  /// Returns the first field after `name` in the first line that starts with it.
  private static func firstField(after name: String, in path: String) -> Substring {
    let lines = Files.readKernelFile(path).utf8.split(separator: UInt8(ascii: "\n"))
    guard let line = lines.first(where: { $0.starts(with: name.utf8) }) else { return "" }
    return Substring(line).dropFirst(name.count).split(whereSeparator: \.isWhitespace).first ?? ""
  }

  fileprivate static func findDevices(in directory: String) throws(Errno) -> [Device] {
    var found: [Device] = []
    for path in try Files.list(directory).map({ "\(directory)/\($0)" })
    where !privateEntries.contains(path) {
      if let node = DeviceNode(at: path) {
        found.append(
          Device(
            path: path, isBlock: node.isBlock, number: (node.major, node.minor), mode: node.mode,
            owner: (node.user, node.group)))
      } else if try Files.status(path, followLinks: false).kind == .directory {
        found += try findDevices(in: path)
      }
    }
    return found
  }
}

extension ContainerHostProperties.Device {
  /// Returns the device, or all devices below a directory such as /dev/dri.
  static func findDevices(_ request: ContainerEdits.DeviceNode) throws(HostOperationError) -> [Self]
  {
    guard (try? Files.status(request.hostPath))?.kind == .directory else {
      return [try Self(request)]
    }
    let found = try mapErrnoToHostFailure(to: "list \(request.hostPath)") { () throws(Errno) in
      try ContainerHostProperties.findDevices(in: request.hostPath)
    }
    return try found.map { device throws(HostOperationError) in
      let path = request.path + device.path.dropFirst(request.hostPath.count)
      return try Self(.init(path: path, hostPath: device.path, permissions: request.permissions))
    }
  }

  init(_ request: ContainerEdits.DeviceNode) throws(HostOperationError) {
    let path = try mapErrnoToHostFailure(to: "find the device \(request.hostPath)") {
      () throws(Errno) in
      let file = try Files.resolvePath(
        request.hostPath, in: Files.open("/", [.read, .directory]), .asRoot)
      defer { extendLifetime(file) }
      return try Files.linkTarget(file.procPath)
    }
    guard let node = DeviceNode(at: path) else {
      throw HostOperationError("\(path) is not a device")
    }
    self.init(
      path: request.path, isBlock: node.isBlock, number: (node.major, node.minor),
      mode: request.mode ?? node.mode,
      owner: (request.user ?? node.user, request.group ?? node.group),
      permissions: request.permissions)
  }
}
