import Base
import Linux
public import NodeAgentCore

/// The program that starts containers on this host.
public struct OCIRuntime: Sendable {
  public var path: String
  /// Its name and version for a Node's status, such as `runc://1.1.5`.
  public var version: String

  /// The magic number of overlayfs in statfs(2).
  private static let overlayFileSystem: UInt64 = 0x794c_7630

  /// Finds runc, or the reason why this host runs no containers. It changes nothing on the host,
  /// and waits for a child, so no other thread may reap meanwhile.
  public static func find(nodeFolder: String) -> Result<OCIRuntime, HostFailure> {
    Result { () throws(HostFailure) in
      try checkHost(nodeFolder: nodeFolder)
      let path = try program()
      return OCIRuntime(path: path, version: try version(of: path))
    }
  }

  /// The path of runc, found without starting it.
  static func program() throws(HostFailure) -> String {
    guard let path = Process.find("runc", path: ProgramRun.searchPath) else {
      throw HostFailure("runc is not installed (on Debian: apt-get install runc)")
    }
    return path
  }

  private static func checkHost(nodeFolder: String) throws(HostFailure) {
    guard Machine.userID == 0 else { throw HostFailure("only root can run containers") }
    for name in ["CAP_SYS_ADMIN", "CAP_NET_ADMIN"] where !ContainerHost.ownCapabilities.holds(name)
    {
      throw HostFailure(
        "containers require the capability \(name), which this process does not have")
    }
    // An older one cannot always tell a mount from a folder, and a removal would reach through it.
    let release = try trying(to: "read the kernel version") { () throws(Errno) in
      try Files.read("/proc/sys/kernel/osrelease").text.filter { !$0.isNewline }
    }
    let numbers = release.split { !$0.isNumber }.compactMap { Int($0) }
    guard !numbers.lexicographicallyPrecedes([5, 12]) else {
      throw HostFailure("containers require Linux 5.12 or later, but this host runs \(release)")
    }
    let hierarchy = try trying(to: "find the cgroup hierarchy", CgroupHierarchy.discover)
    for controller in ["cpu", "memory"] {
      guard let mount = hierarchy.mount(of: controller),
        hierarchy.mode != .v2 || hierarchy.unifiedControllers.contains(controller)
      else {
        throw HostFailure(
          "containers require the \(controller) cgroup controller, which is not enabled on this host"
        )
      }
      _ = try trying(to: "write to the cgroups in \(mount)") { () throws(Errno) in
        try Files.open(mount + "/cgroup.procs", .write)
      }
    }
    var folder = nodeFolder
    while !Files.exists(folder), folder != Files.folder(of: folder) {
      folder = Files.folder(of: folder)
    }
    let space = try trying(to: "inspect \(folder)") { () throws(Errno) in try Files.space(folder) }
    guard space.fileSystem != overlayFileSystem else {
      throw HostFailure(
        "\(nodeFolder) is on overlayfs, which cannot store container root file systems: "
          + "choose a directory on another file system")
    }
  }

  private static func version(of path: String) throws(HostFailure) -> String {
    let text = try trying(to: "run \(path) --version") { () throws(Errno) in
      let pipe = try Pipe()
      var specification = ProcessSpecification(path, ["--version"])
      specification.descriptors = [nil, pipe.writer.rawValue, nil]
      let process = try Process.spawn(specification)
      let output = try pipe.takeReader().readToEnd()
      _ = try process.wait()
      return output.text
    }
    // The first line reads "runc version 1.1.5+ds1".
    let words = text.split(whereSeparator: \.isWhitespace)
    guard words.count >= 3, words[1] == "version" else {
      throw HostFailure("\(path) --version did not print a version: check that the program is runc")
    }
    return "\(words[0])://\(words[2].prefix { $0 != "+" })"
  }
}
