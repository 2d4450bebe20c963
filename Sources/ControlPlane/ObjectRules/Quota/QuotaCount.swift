public import JSON
public import Objects
public import ReconcilerKit

/// What the reconciler of quotas asks of one.
public enum QuotaCount {
  /// The quota with what the objects of the view use of it; nil where its status says so already.
  /// The view must hold every kind that quotas count, up to the quota's revision.
  public static func recalculated(_ quota: StoredObject, in view: ClusterView) -> JSONObject? {
    let parsed = Quota(quota)
    let used = parsed.usage(in: view)
    if parsed.isStatusCurrent(used) { return nil }
    var json = quota.json
    json.edit("status") { status in
      status["hard"] = parsed.hard.json
      status["used"] = used.json
    }
    return json
  }

  /// The status tells of what the spec limits now.
  public static func isEnforced(_ quota: StoredObject) -> Bool {
    let parsed = Quota(quota)
    return parsed.enforced == parsed.hard
  }

  /// An object of the kind can use something of the quota.
  public static func applies(_ quota: StoredObject, _ kind: Kind) -> Bool {
    !Quota(quota).names(of: kind).isEmpty
  }

  /// The kinds that quotas count.
  public static func counts(_ kind: Kind) -> Bool { QuotaUsage.counts(kind) }
}
