import Base
import Linux
public import NodeAgentCore

extension NodeDirectory {
  /// A volume that was created from a backup.
  public struct RestoredVolume: Sendable {
    /// The directory that pods mount.
    public let path: String
    /// The reason why the volume's size is not enforced, or nil if it is.
    public let unlimitedReason: String?
  }

  /// Returns nil if the node has no data for the volume.
  public func existingVolume(_ name: String) throws(HostFailure) -> RestoredVolume? {
    try volumes().first { $0.name == name }.map { volume throws(HostFailure) in
      RestoredVolume(path: volume.data, unlimitedReason: try volume.unlimitedReason())
    }
  }

  /// Creates a volume from an archive that `VolumeSnapshot` wrote. The volume appears complete or
  /// not at all, and an existing one is never replaced. With `unlimitedReason`, the volume is a
  /// plain directory.
  public func restoreVolume(
    _ name: String, bytes: Int64, unlimitedReason: String?, from archive: String
  ) throws(HostFailure) -> RestoredVolume {
    let (volume, tar) = (LocalVolume(name, of: self), try TarProgram.find())
    func make(unlimitedReason: String?) throws(HostFailure) {
      try volume.make(bytes: bytes, unlimitedReason: unlimitedReason) { root throws(HostFailure) in
        let run = try ProgramRun(
          TarProgram.extract(tar, volume: name, from: archive, to: root), input: Bytes(),
          patience: .seconds(86_400))
        // tar only warns about an extended attribute that it cannot set.
        guard run.hasSucceeded, run.errors.isEmpty else { throw HostFailure(run.complaint) }
        try trying(to: "sync \(root)") { () throws(Errno) in try Files.syncFileSystem(of: root) }
      }
    }
    do throws(HostFailure) {
      try make(unlimitedReason: unlimitedReason)
    } catch {
      // The files of a full volume may need a few more blocks in a new file system.
      let isFull = ["No space left", "Wrote only"].contains { error.message.contains(bytes: $0) }
      guard unlimitedReason == nil, isFull else { throw error }
      try make(unlimitedReason: "the restored files do not fit in the volume's size")
    }
    return RestoredVolume(path: volume.data, unlimitedReason: try volume.unlimitedReason())
  }
}
