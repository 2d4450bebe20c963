import Base
import PromQL

/// Routes the firing alerts to the outboxes of their integrations. Times are in milliseconds.
struct Notifier: Sendable {
  /// The outboxes, by integration key.
  private(set) var outboxes: [String: Outbox]
  private let externalURL: String
  private var routings: [Routing] = []
  private var integrations: [Integration] = []

  /// The resend interval. An Alertmanager treats an alert as resolved unless it is resent every few
  /// minutes.
  private static let alertmanagerRepeatMilliseconds: Int64 = 60_000
  /// The statuses that reject the message itself, so that a retry cannot succeed.
  private static let permanentStatuses = [400, 413, 422]

  init(outboxes: [String: Outbox], externalURL: String) {
    self.externalURL = externalURL
    self.outboxes = outboxes
  }

  var due: Int64? { integrations.compactMap { outboxes[$0.key]?.due }.min() }

  /// The integrations whose notifications do not arrive.
  var problems: [Problem] {
    integrations.compactMap { integration in
      outboxes[integration.key]?.problem.map { reason in
        let origin = integration.origin
        return Problem(
          .notification,
          subject: Problem.subject(
            "alertmanagerconfig", namespace: origin.namespace, name: origin.name),
          "notifications to \(integration.receiver) do not arrive: \(reason)",
          fix: "check \(integration.path) of that AlertmanagerConfig; see 'keelson help alerts'")
      }
    }
  }

  /// Replaces the routing. The messages for removed integrations are dropped.
  mutating func configure(_ routings: [Routing]) {
    self.routings = routings
    integrations = routings.flatMap(\.integrations)
    let keys = Set(integrations.map(\.key))
    outboxes = outboxes.filter { keys.contains($0.key) }
  }

  /// Updates the outboxes from all firing alerts. Returns whether any state changed that must be
  /// saved.
  mutating func update(firing: [(alert: Alert, rule: Origin)], now: Int64) -> Bool {
    var groups: [String: [Labels: Outbox.Group]] = [:]
    for (alert, rule) in firing {
      for (integration, route) in routings.flatMap({ $0.destinations(of: alert.labels, from: rule) }
      ) {
        let (labels, interval): (Labels, Int64?) =
          integration.isAlertmanager
          ? ([:], Self.alertmanagerRepeatMilliseconds)
          : (route.groupLabels(of: alert.labels), route.repeatMilliseconds)
        let empty = Outbox.Group(repeatMilliseconds: interval)
        groups[integration.key, default: [:]][labels, default: empty].alerts[alert.labels] = alert
      }
    }
    // A configuration with an invalid root route gets no alerts, which must not be treated as
    // resolved.
    let changes = routings.filter(\.hasRoutes).flatMap(\.integrations).map {
      outboxes[$0.key, default: Outbox()].update(
        to: groups[$0.key] ?? [:], for: $0, externalURL: externalURL, now: now)
    }
    return changes.contains(true)
  }

  mutating func posts(now: Int64) -> [Ruler.Effect] {
    integrations.compactMap { integration in
      outboxes[integration.key]?.post(now: now).map { .post($0, to: integration) }
    }
  }

  /// Handles the result of a notification. Only the first of consecutive failures returns a
  /// warning.
  mutating func finish(_ integration: Integration, _ result: Integration.DeliveryResult, now: Int64)
    -> AlertingWarning?
  {
    func warning(_ text: String) -> AlertingWarning {
      AlertingWarning(
        origin: integration.origin, reason: .notificationFailed,
        message: "\(integration.path): \(text)")
    }
    func drop(_ reason: String) -> AlertingWarning {
      outboxes[integration.key]?.advance(rejection: reason)
      return warning("\(reason); the notification was dropped")
    }
    let reason: String
    var retryAfter: Duration?
    switch result {
    case .status(200..<300), .delivered:
      outboxes[integration.key]?.advance()
      return nil
    case .status(let status) where Self.permanentStatuses.contains(status):
      return drop("the webhook returned HTTP status \(status)")
    case .rejected(let reason): return drop(reason)
    case .delayed(let status, let delay):
      (reason, retryAfter) = ("the webhook returned HTTP status \(status)", delay)
    case .status(let status): reason = "the webhook returned HTTP status \(status)"
    case .failure(let text): reason = text
    }
    let isFirst = outboxes[integration.key]?.fail(reason, retryAfter: retryAfter, now: now) == true
    return isFirst ? warning("\(reason); the notification will be retried") : nil
  }
}
