public import JSON
public import Objects
public import ReconcilerKit

/// The quota calculations that the quota reconciler uses.
public enum QuotaStatusCalculator {
  /// Returns the quota with its current usage in the status, or nil if the status is up to date.
  /// `view` must contain every counted kind, up to the quota's revision.
  public static func withRecalculatedUsage(_ quota: StoredObject, in view: ClusterView)
    -> JSONObject?
  {
    let parsed = Quota(quota)
    return withUsage(parsed.usage(in: view) { parsed.usage(of: $0, in: view) }, parsed)
  }

  static func withUsage(_ used: ResourceSums, _ parsed: Quota) -> JSONObject? {
    if parsed.isStatusCurrent(used) { return nil }
    var json = parsed.object.json
    json.editMember("status") { status in
      status["hard"] = parsed.hard.list.value
      status["used"] = used.list.value
    }
    return json
  }

  public static func appliesToKind(_ quota: StoredObject, _ kind: Kind) -> Bool {
    !Quota(quota).limitedResources(of: kind).isEmpty
  }

  public static func isCounted(_ kind: Kind) -> Bool { QuotaUsage.isCounted(kind) }
}
