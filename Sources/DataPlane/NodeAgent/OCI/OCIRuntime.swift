import Base
import Linux
public import NodeAgentCore

/// The program that starts containers on this host.
public struct OCIRuntime: Sendable {
  public var path: String
  /// The name and version for the Node status, such as `runc://1.1.5`.
  public var version: String

  /// The magic number of overlayfs in statfs(2).
  private static let overlayFileSystem: UInt64 = 0x794c_7630

  private static let requiredCapabilities = ["CAP_SYS_ADMIN", "CAP_NET_ADMIN"]

  /// The NVIDIA GPU Operator installs its runtimes outside of PATH.
  private static let searchPath = SubprocessResult.searchPath + ":/usr/local/nvidia/toolkit"

  /// Finds the default runtime, or why this host cannot run containers, without changing the host.
  /// It waits for a child process, so no other thread may reap children concurrently.
  public static func find(
    nodeDirectory: String, handlers: RuntimeHandlers = .wellKnown
  ) -> Result<OCIRuntime, HostOperationError> {
    Result { () throws(HostOperationError) in
      try checkHost(nodeDirectory: nodeDirectory)
      let path = try findExecutablePath(
        of: handlers.resolvingInstalledHandlers(isInstalled: isInstalled).defaultProgram)
      let runtime = OCIRuntime(path: path, version: try version(of: path))
      if runtime.version.hasPrefix(bytes: "crun:") { try checkCgroupsForCrun() }
      return runtime
    }
  }

  public static func isInstalled(_ program: String) -> Bool {
    Process.findExecutable(program, path: searchPath) != nil
  }

  /// A capability that containers require, and that this process has but process `pid` lacks.
  public static func firstCapability(missingFrom pid: Int32) -> String? {
    guard let other = ContainerHostProperties.capabilities(ofProcess: "\(pid)") else { return nil }
    return requiredCapabilities.first {
      ContainerHostProperties.ownCapabilities.containsCapability($0)
        && !other.containsCapability($0)
    }
  }

  static func findExecutablePath(of program: String) throws(HostOperationError) -> String {
    guard let path = Process.findExecutable(program, path: searchPath) else {
      let isPackaged = [RuntimeHandlers.runc, RuntimeHandlers.crun].contains(program)
      throw HostOperationError(
        "\(program) is not installed"
          + (isPackaged ? " (on Debian: apt-get install \(program))" : ""))
    }
    return path
  }

  private static func checkHost(nodeDirectory: String) throws(HostOperationError) {
    guard Machine.userID == 0 else {
      throw HostOperationError(
        "only root can run containers: run Keelson as root, or use the image \"none\" to run a "
          + "command directly on the host")
    }
    guard !nodeDirectory.contains(byte: ",") else {
      throw HostOperationError(
        "runc does not support paths that contain a comma: "
          + "use a directory other than \(nodeDirectory)")
    }
    for name in requiredCapabilities
    where !ContainerHostProperties.ownCapabilities.containsCapability(name) {
      throw HostOperationError(
        "containers require the capability \(name), which this process does not have: "
          + "if Keelson runs in a container, start that with --privileged")
    }
    // Older kernels cannot always distinguish a mount point from a directory, so a recursive
    // removal could descend into a mount.
    let release = try mapErrnoToHostFailure(to: "read the kernel version") { () throws(Errno) in
      try Files.read("/proc/sys/kernel/osrelease").text.filter { !$0.isNewline }
    }
    let numbers = release.split { !$0.isNumber }.compactMap { Int($0) }
    guard !numbers.lexicographicallyPrecedes([5, 12]) else {
      throw HostOperationError(
        "containers require Linux 5.12 or later, but this host runs \(release)")
    }
    let hierarchy = try mapErrnoToHostFailure(
      to: "find the cgroup hierarchy", CgroupHierarchy.discover)
    for controller in ["cpu", "memory"] {
      guard let mount = hierarchy.mountPoint(of: controller),
        hierarchy.mode != .v2 || hierarchy.unifiedControllers.contains(controller)
      else {
        throw HostOperationError(
          "containers require the \(controller) cgroup controller, which is not enabled: "
            + (hierarchy.mode == .none
              ? "run 'mount -t cgroup2 none /sys/fs/cgroup'"
              : "add cgroup_enable=\(controller) to the kernel command line "
                + "(/boot/firmware/cmdline.txt on Raspberry Pi OS), and reboot"))
      }
      do throws(Errno) {
        _ = try Files.open(mount + "/cgroup.procs", .write)
      } catch {
        throw HostOperationError(
          "cannot write to the cgroups in \(mount) (\(error)): mount them read-write; "
            + "if Keelson runs in a container, start that with --privileged")
      }
    }
    var directory = nodeDirectory
    while !Files.exists(directory), directory != Files.directory(of: directory) {
      directory = Files.directory(of: directory)
    }
    let space = try HostFileOperations.fileSystemSpace(directory)
    guard space.fileSystem != overlayFileSystem else {
      throw HostOperationError(
        "\(nodeDirectory) is on overlayfs, which cannot store container root file systems: "
          + "run 'keelson down', and use --dir to choose a directory on another file system, "
          + "such as a Docker volume")
    }
  }

  /// crun fails to create any container if both cgroup versions have controllers.
  private static func checkCgroupsForCrun() throws(HostOperationError) {
    let hierarchy = try mapErrnoToHostFailure(
      to: "find the cgroup hierarchy", CgroupHierarchy.discover)
    guard hierarchy.mode == .hybrid, !hierarchy.unifiedControllers.isEmpty else { return }
    throw HostOperationError(
      "crun does not support this host's hybrid cgroups; use runc (on Debian: apt-get install runc)"
    )
  }

  private static func version(of path: String) throws(HostOperationError) -> String {
    let text = try mapErrnoToHostFailure(to: "run \(path) --version") { () throws(Errno) in
      let pipe = try Pipe()
      var specification = ProcessSpecification(path, ["--version"])
      specification.descriptors = [nil, pipe.writer.rawValue, nil]
      let process = try Process.spawn(specification)
      let output = try pipe.takeReader().readToEnd()
      _ = try process.wait()
      return output.text
    }
    // For example, "runc version 1.1.5+ds1" or "NVIDIA Container Runtime version 1.17.0".
    let fields = text.split(whereSeparator: \.isWhitespace)
    guard let index = fields.firstIndex(where: { $0.lowercased().hasPrefix("version") }),
      index > 0, index + 1 < fields.count
    else {
      throw HostOperationError(
        "\(path) --version did not print a version: run it to see its error, "
          + "and check that the program is an OCI runtime")
    }
    return "\(fields[0].lowercased())://\(fields[index + 1].prefix { $0 != "+" })"
  }
}
