import Base
public import JSON
import ObjectRules
import Objects
public import ReconcilerKit

extension SharedKeyUpdate {
  /// Returns `latest` with this update applied, or nil if the update must be recomputed.
  public func rebased(onto latest: JSONObject) -> JSONObject? {
    guard case .grant = key else { return QuotaAdmission.reapplyUsageIncrease(self, onto: latest) }
    func grantedPodUIDs(_ grant: JSONObject) -> Set<String> {
      Set((grant["pods"]?.array ?? []).compactMap(\.string))
    }
    let (before, after) = (grantedPodUIDs(old), grantedPodUIDs(new))
    guard before.isSubset(of: after) else { return nil }
    var rebased = latest
    rebased["pods"] = .strings(grantedPodUIDs(latest).union(after.subtracting(before)).sorted())
    return rebased
  }
}
