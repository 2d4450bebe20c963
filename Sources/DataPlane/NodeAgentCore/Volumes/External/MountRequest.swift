import Base
import JSON
import Objects

/// A pod's volume that is on another system: an NFS export, or a volume of a CSI driver. Mounting
/// it can take minutes, so each is mounted by its own `PrerequisiteCommand`.
public struct MountRequest: Hashable, Sendable {
  public let podUID: String
  /// The names of the pod's volumes. Several can refer to the same claim.
  public internal(set) var volumes: [String]
  /// The name of the PersistentVolume, or that of the pod's volume if there is none.
  let directoryName: String
  public internal(set) var source: Source
  public internal(set) var options: [String] = []
  public internal(set) var isReadOnly = false
  public internal(set) var isBlock = false
  /// The pod's `fsGroup`.
  public let group: UInt32?
  public let groupChange: HostPath.GroupChangePolicy

  public enum Source: Hashable, Sendable {
    /// An export in the syntax of mount(8): `server:/path`.
    case nfs(String)
    indirect case csi(CSIVolume)
  }

  /// Reads the `nfs` or `csi` member of a pod's volume, or of the spec of the PersistentVolume
  /// named `persistent`.
  init(
    _ spec: PodReader, volume: String, persistent: String?, of pod: CoreV1.Pod, name: PodIdentity
  ) throws(PodError) {
    (podUID, volumes, directoryName) = (name.uid, [volume], persistent ?? volume)
    let context = pod.specReader["securityContext"]
    group = try context["fsGroup"].nonNegativeInt().map { UInt32($0) }
    groupChange = try context["fsGroupChangePolicy"].readEnumCase() ?? .always
    let fields = spec["nfs"].ifPresent ?? spec["csi"]
    if spec["nfs"].isPresent {
      let server = try fields["server"].requiredText()
      // mount.nfs would read a leading hyphen as an option.
      let allowed = "abcdefghijklmnopqrstuvwxyz0123456789-._:%[]".utf8
      guard !server.hasPrefix(bytes: "-"), server.lowercased().utf8.allSatisfy(allowed.contains)
      else {
        throw .invalid(field: fields.path + ".server", expected: "a host name or an IP address")
      }
      let host = IPv6Address(server) == nil ? server : "[\(server)]"
      source = .nfs("\(host):\(try fields["path"].requiredText())")
    } else if persistent == nil {
      source = .csi(try CSIVolume(inline: fields, named: volume, of: pod, name: name))
    } else {
      source = .csi(try CSIVolume(persistent: fields, of: pod, name: name))
    }
    isReadOnly = fields.value["readOnly"] == true
    options = try spec["mountOptions"].textList()
    isBlock = CoreV1.PersistentVolumeSpec(spec).volumeMode == "Block"
    if isBlock, csi == nil { throw .unsupported(fields: [spec.path + ".volumeMode with nfs"]) }
  }

  public var csi: CSIVolume? {
    if case .csi(let volume) = source { volume } else { nil }
  }

  /// The mount point, in the kubelet's directory.
  public var target: String {
    let volumes = KubeletPath.podDirectoryPath(podUID) + "/volumes"
    return switch source {
    case .nfs: "\(volumes)/kubernetes.io~nfs/\(directoryName)"
    case .csi where isBlock: "\(KubeletPath.csi)/volumeDevices/publish/\(directoryName)/\(podUID)"
    case .csi: "\(volumes)/kubernetes.io~csi/\(directoryName)/mount"
    }
  }

  /// Returns the request with the parameters of its attachment; nil until the volume is attached.
  func withAttachmentParameters(by attachments: [String: DesiredVolumeState.MountParameters])
    -> MountRequest?
  {
    guard var volume = csi, let attachment = volume.attachment else { return self }
    guard let use = attachments[attachment] else { return nil }
    var request = self
    volume.use = use
    request.source = .csi(volume)
    return request
  }
}
