import Base
import Linux
public import NodeAgentCore

/// A node's state directory. It can also be used while the agent is not running.
public struct NodeDirectory: Sendable {
  public let path: String

  public init(_ path: String) {
    self.path = path
  }

  init(containing pod: PodDirectory) {
    path = Files.directory(of: Files.directory(of: pod.path))
  }

  /// The same directory by its canonical path.
  var resolved: NodeDirectory {
    do throws(Errno) {
      let directory = try Files.open(path, [.read, .directory])
      defer { extendLifetime(directory) }
      return NodeDirectory(try Files.linkTarget(directory.procPath))
    } catch {
      // Ignore the error. The next use of the directory fails too, and reports it.
      return self
    }
  }

  /// The socket on which the node's proxy serves its metrics to the agent.
  public var proxyMetricsSocket: String { path + "/proxy-metrics.sock" }
  var podsPath: String { path + "/pods" }
  var volumesPath: String { path + "/volumes" }
  /// The node's own kubelet directory, which exists only if it does not use `/var/lib/kubelet`.
  var kubeletPath: String { path + "/kubelet" }
  /// The file that stores the ID of the node's heartbeat lease for the next start.
  var leasePath: String { path + "/lease" }
  private var runtimePath: String { path + "/runtime" }

  public var isUsed: Bool { Files.exists(podsPath) }

  /// Returns the runtime that the node last used. A new node uses containers even if they cannot
  /// start, because the commands of an image must never run on the host unless the user chose that.
  public func readRuntimeClass() throws(HostOperationError) -> RuntimeClass {
    guard Files.exists(runtimePath) else {
      // Stored format: a used directory without this file belongs to the process runtime.
      guard !Files.exists(leasePath), try listPodDirectories().isEmpty else { return .process }
      return .containers
    }
    let contents = try HostFileOperations.read(runtimePath).text
    guard let runtime = RuntimeClass(rawValue: contents.filter { !$0.isWhitespace }) else {
      throw HostOperationError(
        "cannot determine how this node runs pods: the file \(runtimePath) is invalid; "
          + "start the node agent with --runtime containers or --runtime process")
    }
    return runtime
  }

  public func saveRuntime(_ runtime: RuntimeClass) throws(HostOperationError) {
    try mapErrnoToHostFailure(to: "write \(runtimePath)") { () throws(Errno) in
      let contents = Bytes(runtime.rawValue + "\n")
      // Skip an unnecessary write, because the agent must be able to start on a full disk.
      if Files.exists(runtimePath), try Files.read(runtimePath) == contents { return }
      try Files.replace(runtimePath, with: contents)
    }
  }

  /// Returns the reason why containers cannot run from this directory, or nil if they can.
  public func containerSupportError() -> HostOperationError? {
    do throws(HostOperationError) {
      _ = try OCIRuntime.find(nodeDirectory: path).get()
      try PodNetworkRequirements.checkHost()
      return nil
    } catch {
      return error
    }
  }

  func listLocalVolumes() throws(HostOperationError) -> [LocalVolume] {
    guard Files.exists(volumesPath) else { return [] }
    let names = try HostFileOperations.list(volumesPath).filter {
      $0 != DeletedVolumeStore.directoryName
    }
    return names.map { LocalVolume($0, of: self) }
  }

  public func listPodDirectories() throws(HostOperationError) -> [PodDirectory] {
    guard Files.exists(podsPath) else { return [] }
    return try HostFileOperations.list(podsPath).map { PodDirectory("\(podsPath)/\($0)") }
  }
}
