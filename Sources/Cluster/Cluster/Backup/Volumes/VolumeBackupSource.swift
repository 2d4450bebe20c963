import Base
import ClusterCore
import CommandKit
import JSON
import NodeAgent
import NodeAgentCore

/// A node from which volumes can be copied.
protocol VolumeBackupSource {
  /// Passes a tar archive of the volume to `write`. Returns the volumes in the archive, which also
  /// has those that share a pod with this one.
  func download(_ volume: String, write: (Bytes) throws -> Void) throws -> [String]
}

extension NodeDirectory.RestoredVolume {
  /// Decodes the node agent's response. Returns nil if the node does not have the volume.
  init?(_ json: JSONValue?) {
    guard let path = json?["path"]?.string else { return nil }
    self.init(path: path, unlimitedReason: json?["unlimitedReason"]?.string)
  }
}

extension NodeDirectory: VolumeBackupSource {
  func download(_ volume: String, write: (Bytes) throws -> Void) throws -> [String] {
    do {
      return try archiveVolume(volume, write: write)
    } catch let failure as HostOperationError {
      throw CommandError(failure.message)
    }
  }
}
