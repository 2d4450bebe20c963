public import Objects

/// The effects of the commands that back up, restore or move data. A node that an effect names must
/// be in `recovery.nodes`.
public enum RecoveryEffect: Sendable {
  /// Throws unless the node's agent responds.
  case checkAgent(node: String)
  /// Starts one of the requests that replace a volume.
  case request(String, volume: String, [String: String], node: String)
  /// Starts a request for a tar archive of a volume and of those that share a pod with it.
  case requestCopy(volume: String, node: String)
  /// Waits briefly for the response to the last request. Sets `recovery.isAwaitingAgent`.
  case awaitResponse
  /// Sets `response`.
  case readResponse
  /// Sends the archive that the last request has asked for. Sets `recovery.uploadedBytes`.
  case upload(VolumeUpload)
  /// Sends entries of the backup, by their paths. Sets `recovery.uploadedBytes`.
  case uploadEntries([String: [VolumeUpload]])
  /// Copies the requested archive, or a stopped node's volume, to a new entry of the backup. Sets
  /// `recovery.copiedVolumes`.
  case backUp(VolumeIndex.Volume, entry: String, isNodeStopped: Bool)
  /// Starts a process that does not outlive the command.
  case startProcess([String], log: String)
  /// Throws `TemporaryProcessExit` if the process that was started last has exited.
  case checkProcess
}

/// A tar archive that a node's agent receives, to replace the data of one volume.
public struct VolumeUpload: Sendable {
  public let id: String
  public let volume: String
  public let node: String
}

/// The response of a node's agent while it is copying volumes for another command.
public struct NodeBusyError: Error, CustomStringConvertible {
  public let description: String

  public init(_ description: String) { self.description = description }
}

extension HostState {
  public struct Recovery: Sendable {
    /// The Nodes that `findNode` has found to be connected, by name.
    public var nodes: [String: StoredObject] = [:]
    public var isAwaitingAgent = false
    /// The sizes of the uploads, by volume.
    public var uploadedBytes: [String: Int] = [:]
    /// The volumes in the last entry of the backup, which are those that share a pod.
    public var copiedVolumes: [String] = []
    public var index = VolumeIndex()
    /// Whether the history or an add-on's data could not be restored.
    public var lacksHostData = false
    /// The data on the target nodes of a `ClaimTransfer`, by volume.
    var data: [String: VolumeData] = [:]
    /// Whether only some claims of a `ClaimTransfer` may have been replaced. A database must not
    /// start with data files and a write-ahead log from different points in time.
    var mayBeMixed = false
  }
}
