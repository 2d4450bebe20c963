import Base
import Linux
import NodeAgentCore

/// Mounts propagate between host and container only below a shared mount (mount_namespaces(7)).
extension BindMount.Propagation {
  /// Makes one of the pod's directories a shared mount, if this propagation mode needs one.
  func makeSharedMountIfNeeded(at directory: String) throws(HostOperationError) {
    if self == .isolated { return }
    try mapErrnoToHostFailure(to: "make \(directory) a shared mount") { () throws(Errno) in
      if !Mounts.isMountPoint(directory) {
        try Mounts.mount(directory, at: directory, .bind)
        // Make the bind mount private first. As a peer of the disk's mount, it would leave a hidden
        // copy of every mount below it.
        try Mounts.mount("", at: directory, .makePrivate)
      }
      try Mounts.mount("", at: directory, .makeShared)
    }
  }

  /// Throws if mounts would not propagate at a host path. The agent never changes a host mount.
  func checkSupported(at path: String) throws(HostOperationError) {
    if self == .isolated { return }
    let tags = try mapErrnoToHostFailure(to: "find the mount of \(path)") { () throws(Errno) in
      try Self.optionalFields(ofMountWith: path)
    }
    if tags.contains("shared") || self == .hostToContainer && tags.contains("master") { return }
    throw HostOperationError(
      "mountPropagation \(rawValue) requires \(path) to be on a shared mount: run `mount "
        + "--make-rshared` on its mount point")
  }

  /// Returns the optional field names of the mount that contains a path (proc_pid_mountinfo(5)).
  private static func optionalFields(ofMountWith path: String) throws(Errno) -> [Substring] {
    func readProcTable(_ name: String) throws(Errno) -> [[Substring]] {
      try Files.read("/proc/self/" + name).text.split(byte: "\n").map { line in
        line.split { $0 == " " || $0 == "\t" }
      }
    }
    let file = try Files.resolvePath(path, in: try Files.open("/", [.read, .directory]), .asRoot)
    let id = try readProcTable("fdinfo/\(file.rawValue)").first { $0.first == "mnt_id:" }?.last
    try file.close()
    let fields = try readProcTable("mountinfo").first { $0.first == id } ?? []
    return fields.dropFirst(6).prefix { $0 != "-" }.map { field in field.prefix { $0 != ":" } }
  }
}
