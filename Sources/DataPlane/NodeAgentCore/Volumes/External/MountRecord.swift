public import Base
import JSON
public import Objects

/// The information needed to unmount a volume. It is stored before the mount starts, so that a
/// crash at any step leaves no untracked mount.
public struct MountRecord: Equatable, Sendable {
  /// The mount point, in the kubelet's directory.
  public let path: String
  /// Nil for NFS.
  public let volume: CSIVolumeID?
  /// The name of the volume's attachment to the node; nil for NFS and for an inline volume.
  public let attachment: String?

  private static let format = "keelson.mount/1"

  public init(path: String, of volume: CSIVolume?) {
    (self.path, self.volume, attachment) = (path, volume?.id, volume?.attachment)
  }

  public init(decoding bytes: Bytes) throws(PodFileError) {
    let file = try StateFileReader(bytes, format: Self.format)
    path = try file["path"].convertValue("a path") { value in
      value.string.flatMap { KubeletPath.pathBelowRoot(of: $0) == nil ? nil : $0 }
    }
    volume = try file.optionalMember("volume")?.convertValue("a volume") {
      $0.string.flatMap(CSIVolumeID.init(uniqueName:))
    }
    attachment = try file.optionalMember("attachment")?.string()
  }

  public var encoded: Bytes {
    encodeStateFile(
      format: Self.format,
      [
        "path": .string(path), "volume": volume.map { .string($0.uniqueName) },
        "attachment": attachment.map { .string($0) },
      ])
  }
}
