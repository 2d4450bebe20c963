public import JSON

/// The desired state of one volume on a node, stored at `/nodes/<node>/desired/volumes/<name>`. A
/// local volume without a desired state is left unchanged, and a CSI volume without one is
/// released.
public enum DesiredVolumeState: Hashable, Sendable {
  /// Create the volume. It has no PersistentVolume yet, so it holds no user data.
  case create(bytes: Int64)
  /// Keep the volume mounted, with at least this size. A missing volume is not recreated, because
  /// an empty volume would hide the data loss.
  case retain(bytes: Int64)
  case delete
  /// Delete the volume, but retain its data for a while. `claim` is an identifier from
  /// `VolumeRecoveryConstants`.
  case softDelete(claim: String)
  /// Create the volume from the data of a deleted volume whose claim had the same identifier.
  case recover(bytes: Int64, from: String, claim: String)
  /// Delete a volume that never got a PersistentVolume, unless it has files. That happens if the
  /// store was restored from a backup that was taken during provisioning.
  case deleteIfEmpty
  /// Pods may mount the CSI volume. The store key ends with the name of the VolumeAttachment.
  case use(MountParameters)
  /// No further pod may mount the CSI volume. Unstage it once no pod has it mounted.
  case release

  /// The PVC annotation that requests a plain directory, which reserves no space and has no limit.
  public static let unlimitedAnnotation = "keelson.dev/unlimited-size"
  /// The size with which `create` requests a plain directory. No node can reserve that much.
  public static let unlimitedBytes: Int64 = 1 << 52
  /// The field that marks a `release` whose volume cannot be attached, because the node has as many
  /// volumes as its CSI driver allows.
  public static let attachLimitField = "attachLimitExceeded"

  /// The parameters for mounting a CSI volume that are not stored with the pod.
  public struct MountParameters: Hashable, Sendable {
    /// The first access mode of the PersistentVolume, which is the one that the driver gets.
    public var accessMode: String
    /// Whether another of its access modes is `ReadWriteOnce`.
    public var isAlsoReadWriteOnce = false
    /// The driver's response to the attach request.
    public var publishContext: [String: String]
    /// The size to which the node must expand the file system; nil if no resize is pending.
    public var expandedBytes: Int64?

    public init(accessMode: String, publishContext: [String: String], expandedBytes: Int64? = nil) {
      (self.accessMode, self.publishContext) = (accessMode, publishContext)
      self.expandedBytes = expandedBytes
    }
  }

  public init?(_ json: JSONObject) {
    let bytes = json["bytes"]?.int64 ?? 0
    let claim = json["claim"]?.string ?? ""
    switch json["action"]?.string {
    case "make" where bytes > 0: self = .create(bytes: bytes)
    case "keep" where bytes > 0: self = .retain(bytes: bytes)
    case "recover" where bytes > 0:
      self = .recover(bytes: bytes, from: json["from"]?.string ?? "", claim: claim)
    case "delete" where !claim.isEmpty: self = .softDelete(claim: claim)
    case "delete": self = json["ifEmpty"] == true ? .deleteIfEmpty : .delete
    case "use":
      var use = MountParameters(
        accessMode: json["accessMode"]?.string ?? "",
        publishContext: json["publishContext"]?.object?.strings ?? [:],
        expandedBytes: bytes > 0 ? bytes : nil)
      use.isAlsoReadWriteOnce = json["alsoReadWriteOnce"] == true
      self = .use(use)
    case "release": self = .release
    default: return nil
    }
  }

  public var isForCSI: Bool {
    switch self {
    case .use, .release: true
    case .create, .retain, .recover, .delete, .softDelete, .deleteIfEmpty: false
    }
  }

  /// Whether the volume is deleted even if it has data.
  public var deletesData: Bool {
    if case .softDelete = self { true } else { self == .delete }
  }

  public var json: JSONObject {
    let (action, bytes): (String, Int64?) =
      switch self {
      case .create(let bytes): ("make", bytes)
      case .retain(let bytes): ("keep", bytes)
      case .recover(let bytes, _, _): ("recover", bytes)
      case .delete, .softDelete, .deleteIfEmpty: ("delete", nil)
      case .use(let use): ("use", use.expandedBytes)
      case .release: ("release", nil)
      }
    var json = JSONObject()
    json["action"] = .string(action)
    json["bytes"] = bytes.map(JSONValue.number)
    if self == .deleteIfEmpty { json["ifEmpty"] = true }
    if case .softDelete(let claim) = self { json["claim"] = .string(claim) }
    if case .recover(_, let source, let claim) = self {
      (json["from"], json["claim"]) = (.string(source), .string(claim))
    }
    if case .use(let use) = self {
      json["accessMode"] = .string(use.accessMode)
      if use.isAlsoReadWriteOnce { json["alsoReadWriteOnce"] = true }
      json["publishContext"] = StringMap(use.publishContext).value
    }
    return json
  }
}
