import Base
import EventLoop
import Linux
import NodeAgentCore

/// A node's `/var/lib/kubelet`, which has the sockets of plugins and the mounts of their volumes.
///
/// Only one node on a host uses the real path, and none if a kubelet does. Other nodes use a
/// substitute in their state directory, to which their pods' `hostPath` volumes are redirected.
struct KubeletDirectory: Sendable {
  let path: String

  private static let subdirectories = [
    "device-plugins", "plugins", "plugins_registry", "pod-resources", "pods",
  ]
  /// The file that shows that a kubelet uses the directory. Every kubelet on Linux writes it at
  /// startup, including the kubelet in k3s.
  static let stateFile = KubeletPath.root + "/cpu_manager_state"
  /// A link to the directory of the node that uses the real directory.
  private static let ownerLink = KubeletPath.root + "/keelson-node"

  static var isUsedByKubelet: Bool { Files.exists(stateFile) }

  init(of node: NodeDirectory) {
    path = Files.exists(node.kubeletPath) ? node.resolved.kubeletPath : KubeletPath.root
  }

  var isPrivate: Bool { path != KubeletPath.root }

  func translateToHostPath(_ name: String) -> String {
    isPrivate ? KubeletPath.pathBelowRoot(of: name).map { path + $0 } ?? name : name
  }

  func contains(hostPath: String) -> Bool { (hostPath + "/").hasPrefix(bytes: path + "/") }

  /// Makes the directory a shared mount, unless it is on one, so that the mounts of a CSI driver's
  /// container reach the host. Call it first, because it would hide existing mounts there.
  func makeSharedMount() throws(HostOperationError) {
    // The agent and several pod supervisors may do this at the same time.
    let lock = try HostFileOperations.lockDirectory(path)
    defer { extendLifetime(lock) }
    let propagation = BindMount.Propagation.bidirectional
    guard (try? propagation.checkSupported(at: path)) == nil else { return }
    if !Mounts.isMountPoint(path) {
      try mapErrnoToHostFailure(to: "create \(bindMarkerPath)") { () throws(Errno) in
        try Files.open(bindMarkerPath, [.write, .create]).close()
      }
    }
    try propagation.makeSharedMountIfNeeded(at: path)
  }

  /// This file exists if `makeSharedMount`, not an administrator, bind-mounted the directory.
  private var bindMarkerPath: String { path + "/.keelson-bind" }

  /// Undoes `makeSharedMount`, unless the directory belongs to another node.
  func undoSharedMount(for node: NodeDirectory) throws(HostOperationError) {
    guard Files.exists(bindMarkerPath),
      isPrivate || (try? Files.linkTarget(Self.ownerLink)) == node.resolved.path
    else { return }
    try mapErrnoToHostFailure(to: "unmount \(path)") { () throws(Errno) in
      try Mounts.detach(path)
      try Files.remove(bindMarkerPath)
    }
  }

  /// Removes a former mount point and the directories that it leaves empty. It never removes a
  /// volume's files, and throws if something is still mounted there.
  func removeMountPoint(_ name: String) throws(HostOperationError) {
    let target = translateToHostPath(name)
    try mapErrnoToHostFailure(to: "remove the mount point \(target)") { () throws(Errno) in
      do throws(Errno) { try Files.removeDirectory(target) } catch .notDirectory {
        try Files.remove(target)
      } catch .notFound, .directoryNotEmpty {
        // Some drivers remove the mount point, and some leave files in it.
      }
    }
    // Remove empty ancestors only within a pod's directory. The directories of CSI drivers are
    // shared by volumes, and may be needed again at any moment.
    var parent = Files.directory(of: target)
    let isPodPath = target.hasPrefix(bytes: path + "/pods/")
    while parent != path + "/pods", (try? Files.removeDirectory(parent)) != nil, isPodPath {
      parent = Files.directory(of: parent)
    }
  }

  /// Chooses the node's directory on first use, and creates any missing subdirectories.
  static func create(for node: NodeDirectory, logger: Logger) throws(Errno) -> KubeletDirectory {
    if !Files.exists(node.kubeletPath), try !isHostDirectoryUsable(by: node.resolved) {
      try Files.makeDirectories(node.kubeletPath, mode: 0o755)
      logger.info(
        "\(KubeletPath.root) is in use or not writable; this node's pods get a separate directory",
        ["directory": node.kubeletPath])
    }
    let directory = KubeletDirectory(of: node)
    for name in subdirectories {
      try Files.makeDirectories("\(directory.path)/\(name)", mode: 0o750)
    }
    return directory
  }

  private static func isHostDirectoryUsable(by node: NodeDirectory) throws(Errno) -> Bool {
    do throws(Errno) { return try claimHostDirectory(for: node) } catch .noSpace, .quotaExceeded {
      // The choice of directory is permanent, so a full disk must not affect it.
      throw .noSpace
    } catch {
      return false
    }
  }

  /// Tries to claim the real directory for the node, and returns whether the node owns it. The
  /// claim of a deleted node is taken over.
  private static func claimHostDirectory(for node: NodeDirectory) throws(Errno) -> Bool {
    try PodLogFiles.makePublicDirectory(KubeletPath.root)
    let lock = try Files.open(KubeletPath.root, [.read, .directory])
    defer { extendLifetime(lock) }
    try lock.lock()
    if Files.exists(ownerLink) { return try Files.linkTarget(ownerLink) == node.path }
    guard !isUsedByKubelet else { return false }
    try Files.removeIfExists(ownerLink)
    try Files.makeSymbolicLink(ownerLink, to: node.path)
    try lock.sync()
    return true
  }
}
