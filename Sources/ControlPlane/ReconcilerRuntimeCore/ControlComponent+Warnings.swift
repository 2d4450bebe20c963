import Base
import EtcdAPI
import JSON
import Objects
import ReconcilerKit
import Registry

/// A Warning event that the component records on its own behalf.
struct PendingWarningEvent: Sendable {
  let object: ObjectKey
  let reason: String
  let message: String
  let expiry: Instant
}

/// Records warnings on a best-effort basis. Each is also logged.
extension ControlComponent {
  private static let warningsMax = 100

  mutating func queueWarningEvent(about object: ObjectKey, _ reason: String, _ message: String) {
    warnings.removeAll { [now] in $0.expiry < now.instant }
    guard warnings.count < Self.warningsMax else { return }
    warnings.append(
      PendingWarningEvent(
        object: object, reason: reason, message: message, expiry: now.instant + .seconds(60)))
  }

  /// Writes the queued Events. A standby sees the same faults as the leader, so its warnings expire
  /// unwritten unless it takes over.
  mutating func sendWarnings() {
    guard !warnings.isEmpty, !isStandby, runners.contains(where: \.isActive) else { return }
    while let warning = warnings.first {
      guard let lease = eventLease.takeLeaseID(now: now.instant) else { return requestEventLease() }
      warnings.removeFirst()
      guard warning.expiry >= now.instant else { continue }
      let object =
        view[warning.object]
        ?? StoredObject(
          key: .object(warning.object), json: JSONObject(), createRevision: 0, modRevision: 0)
      let event = PlannedEvent(
        regarding: object, type: .warning, reason: warning.reason, message: warning.message)
      var context = PlanContext(now: now.wall, random: random.fork())
      do throws(WriteRejection) {
        let transaction = try ObjectRegistry(writer: configuration.identity).transaction(
          for: WriteStep([], event: event), in: view, context: &context)
        if transaction.writes.isEmpty { continue }
        sendStoreCall(.txn(transaction.txnRequest(eventLease: lease)), for: .warning)
      } catch {
        log("failed to record an Event", [["reason", "\(error)"]])
      }
    }
  }
}
