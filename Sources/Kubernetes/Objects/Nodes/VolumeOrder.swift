public import JSON

/// Tells a node what to do about one local volume. It is the value of
/// `/nodes/<node>/desired/volumes/<name>`. A volume without an order is left as it is.
public enum VolumeOrder: Hashable, Sendable {
  /// Make the volume. No PersistentVolume stands for it yet, so it holds nobody's data.
  case make(bytes: Int64)
  /// Keep the volume mounted and at least so large. One that is missing is not made again, since
  /// an empty volume would hide the loss.
  case keep(bytes: Int64)
  /// Delete the volume with its data.
  case delete
  /// Delete a volume that never got a PersistentVolume, unless it has files. That happens if the
  /// store was restored from a backup that was taken during provisioning.
  case deleteIfEmpty

  /// Returns nil for a value that orders nothing.
  public init?(_ json: JSONObject) {
    let bytes = json["bytes"]?.int64 ?? 0
    switch json["action"]?.string {
    case "make" where bytes > 0: self = .make(bytes: bytes)
    case "keep" where bytes > 0: self = .keep(bytes: bytes)
    case "delete": self = json["ifEmpty"] == true ? .deleteIfEmpty : .delete
    default: return nil
    }
  }

  public var json: JSONObject {
    let (action, bytes): (String, Int64?) =
      switch self {
      case .make(let bytes): ("make", bytes)
      case .keep(let bytes): ("keep", bytes)
      case .delete, .deleteIfEmpty: ("delete", nil)
      }
    var json = JSONObject()
    json["action"] = .string(action)
    json["bytes"] = bytes.map { .number(JSONNumber($0)) }
    if self == .deleteIfEmpty { json["ifEmpty"] = true }
    return json
  }
}
