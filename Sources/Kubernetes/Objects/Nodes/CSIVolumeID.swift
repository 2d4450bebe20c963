import Base

/// The identity of a CSI volume. Several PersistentVolumes can refer to the same volume.
public struct CSIVolumeID: Hashable, Sendable {
  public let driver: String
  public let handle: String

  private static let uniquePrefix = "kubernetes.io/csi/"

  public init(driver: String, handle: String) {
    (self.driver, self.handle) = (driver, handle)
  }

  public init?(_ spec: CoreV1.PersistentVolumeSpec) {
    guard let source = spec.csi else { return nil }
    self.init(driver: source.driver, handle: source.volumeHandle)
  }

  public init?(uniqueName: String) {
    guard let parts = uniqueName.removingPrefix(Self.uniquePrefix)?.split(atFirst: "^") else {
      return nil
    }
    self.init(driver: String(parts.before), handle: String(parts.after))
  }

  /// The name in a Node's `status.volumesInUse`.
  public var uniqueName: String { "\(Self.uniquePrefix)\(driver)^\(handle)" }

  /// Returns the name of the VolumeAttachment for a node. Some drivers compute this name too.
  public func attachmentName(node: String) -> String {
    "csi-" + Hex.encode(SHA256.hash(handle + driver + node))
  }
}
