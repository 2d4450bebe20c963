import Base
import JSON
import ObjectRules
import Objects
import ReconcilerKit

/// Checks that a certificate is issued once and only after its approval, that reconcilers approve a
/// request only while a ClusterRoleBinding permits it, and that a request is retained for an hour
/// after its approval or denial.
struct CertificateChecker: HistoryChecker {
  static let name = "certificate"

  mutating func findViolation(_ moment: ObservedRevision) -> String? {
    guard let change = moment.changes.first(where: { $0.kind == .certificateSigningRequest }),
      let stored = change.old
    else { return nil }
    let (name, old) = (stored.meta.name, SigningRequest(stored.json))
    guard let new = change.new.map({ SigningRequest($0.json) }) else {
      let decided = old.conditions.last?.lastUpdateTime
      let seconds = decided.map { (moment.at.wall.milliseconds - $0.milliseconds) / 1000 } ?? 0
      // Allow one second less than an hour, because a process's clock may be half a second ahead.
      return seconds < 3599 ? "\(name) is removed \(seconds) s after its decision" : nil
    }
    if new.certificate != old.certificate {
      if old[.approved] == nil { return "\(name) is signed without approval" }
      if !old.certificate.isEmpty { return "\(name) is signed twice" }
    }
    let isPermitted = moment.isWrittenByUser || !moment.view.objects(.clusterRoleBinding).isEmpty
    return new[.approved] == old[.approved] || isPermitted
      ? nil : "\(name) is approved without a right"
  }
}
