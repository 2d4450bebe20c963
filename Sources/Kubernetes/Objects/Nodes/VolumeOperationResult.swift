public import JSON

/// The result of applying a `DesiredVolumeState` on a node. It is stored at
/// `/nodes/<node>/actual/volumes/<name>`, with the revision of the desired state that it refers to.
public enum VolumeOperationResult: Hashable, Sendable {
  /// The volume is in the desired state, and its files are at `path`. If it is a plain directory
  /// without a size limit, `unlimitedReason` is the reason.
  case ready(path: String, unlimitedReason: String? = nil)
  /// The desired state can be reached only after a pod has mounted or unmounted the volume.
  case awaitsRestart
  /// The local volume is deleted, or the CSI volume is released.
  case deleted
  /// The node will try again.
  case failed(String)
  /// A CSI driver has refused to expand the volume.
  case expansionRefused(String, ExpansionRefusal)

  /// The kinds of final errors of `NodeExpandVolume`.
  public enum ExpansionRefusal: String, Sendable {
    /// The volume cannot have the requested size.
    case infeasible
    /// The driver cannot expand the volume while it is in use.
    case inUse
    case other
  }

  /// Returns nil if the report is invalid or refers to another revision of the desired state.
  public init?(_ report: JSONObject, forRevision revision: Int64) {
    guard report["revision"]?.int64 == revision else { return nil }
    let reason = report["reason"]?.string
    switch (report["state"]?.string, report["path"]?.string) {
    case ("ready", let path?): self = .ready(path: path, unlimitedReason: reason)
    case ("awaitsRestart", _): self = .awaitsRestart
    case ("deleted", _): self = .deleted
    case ("failed", _):
      let refusal = report["refusal"]?.string.flatMap(ExpansionRefusal.init)
      self = refusal.map { .expansionRefused(reason ?? "", $0) } ?? .failed(reason ?? "")
    default: return nil
    }
  }

  public func makeReport(forRevision revision: Int64) -> JSONObject {
    var report = JSONObject()
    report["revision"] = .number(JSONNumber(revision))
    switch self {
    case .ready(let path, let reason):
      report["state"] = "ready"
      report["path"] = .string(path)
      report["reason"] = reason.map(JSONValue.string)
    case .awaitsRestart: report["state"] = "awaitsRestart"
    case .deleted: report["state"] = "deleted"
    case .failed(let reason):
      report["state"] = "failed"
      report["reason"] = .string(reason)
    case .expansionRefused(let reason, let refusal):
      report = Self.failed(reason).makeReport(forRevision: revision)
      report["refusal"] = .string(refusal.rawValue)
    }
    return report
  }
}
