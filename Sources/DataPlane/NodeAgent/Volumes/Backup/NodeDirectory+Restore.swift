public import Base
import Linux
public import NodeAgentCore

extension NodeDirectory {
  /// The largest part of a volume's archive that the node agent accepts in one request.
  public static let uploadPartBytesMax = 4 << 20

  var uploadsPath: String { path + "/uploads" }

  /// A volume that was created from a backup.
  public struct RestoredVolume: Sendable {
    /// The directory that pods mount.
    public let path: String
    /// The reason why the volume's size is not enforced, or nil if it is.
    public let unlimitedReason: String?

    public init(path: String, unlimitedReason: String?) {
      (self.path, self.unlimitedReason) = (path, unlimitedReason)
    }
  }

  /// Writes the archive of a `VolumeSnapshot`, and returns the names of its volumes. No node agent
  /// may be running.
  public func archiveVolume(_ name: String, write: (Bytes) throws -> Void) throws -> [String] {
    let snapshot = VolumeSnapshot(node: self)
    // The next node agent cleans up if this fails.
    defer {
      try? snapshot.removeCopies()
      for volume in (try? listLocalVolumes()) ?? [] { try? volume.unmount() }
    }
    let stream = try snapshot.create(of: name)
    while case let part = try snapshot.readNextChunk(stream), !part.isEmpty { try write(part) }
    try snapshot.closeArchiveStream(stream, wasRead: true)
    return stream.volumes
  }

  /// Returns nil if the node has no data for the volume.
  public func existingVolume(_ name: String) throws(HostOperationError) -> RestoredVolume? {
    try listLocalVolumes().first { $0.name == name }.map { volume throws(HostOperationError) in
      RestoredVolume(path: volume.data, unlimitedReason: try volume.unlimitedSizeReason())
    }
  }

  /// Creates a volume from an archive that `VolumeSnapshot` wrote. The volume appears complete or
  /// not at all. With `unlimitedReason`, it is a plain directory. `source` is the volume's name in
  /// the archive, if that differs. Existing data is replaced only with `replaces`.
  public func restoreVolume(
    _ name: String, bytes: Int64, unlimitedReason: String?, from archive: String,
    source: String? = nil, replaces: Bool = false
  ) throws(HostOperationError) -> RestoredVolume {
    let (volume, tar) = (LocalVolume(name, of: self), try TarProgram.findExecutable())
    func createVolume(unlimitedReason: String?) throws(HostOperationError) {
      try volume.create(bytes: bytes, unlimitedReason: unlimitedReason, replaces: replaces) {
        root throws(HostOperationError) in
        let run = try SubprocessResult(
          TarProgram.extractArchiveCommand(tar, volume: source ?? name, from: archive, to: root),
          input: Bytes(), timeout: .seconds(86_400))
        // tar only warns about an extended attribute that it cannot set.
        guard run.hasSucceeded, run.errors.isEmpty else {
          throw HostOperationError(run.errorSummary)
        }
        try mapErrnoToHostFailure(to: "sync \(root)") { () throws(Errno) in
          try Files.syncFileSystem(of: root)
        }
      }
    }
    do throws(HostOperationError) { try createVolume(unlimitedReason: unlimitedReason) } catch {
      // The files of a full volume may need a few more blocks in a new file system.
      let isFull = ["No space left", "Wrote only"].contains { error.message.contains(bytes: $0) }
      guard unlimitedReason == nil, isFull else { throw error }
      try createVolume(unlimitedReason: "the restored files do not fit in the volume's size")
    }
    return RestoredVolume(path: volume.data, unlimitedReason: try volume.unlimitedSizeReason())
  }
}
