import Base
import PromQL

/// Routes firing alerts to the message queue of each Alertmanager integration (a webhook, Slack
/// channel or email configuration). Times are in milliseconds.
struct Notifier: Sendable {
  /// The message queues, by `ReceiverIntegration.key`.
  private(set) var outboxes: [String: NotificationOutbox]
  private let externalURL: String
  private var routings: [AlertRoutingConfig] = []
  private var integrations: [ReceiverIntegration] = []
  /// The time at which `queueNotifications` must be called again for a delayed group.
  private(set) var delayedUntil: Int64?

  /// An Alertmanager treats an alert as resolved unless it is resent every few minutes.
  private static let alertmanagerTiming = NotificationTiming(repeatInterval: 60_000)
  /// The statuses that reject the message itself, so that a retry cannot succeed.
  private static let permanentStatuses = [400, 413, 422]

  init(outboxes: [String: NotificationOutbox], externalURL: String) {
    self.externalURL = externalURL
    self.outboxes = outboxes
  }

  var due: Int64? { integrations.compactMap { outboxes[$0.key]?.due }.min() }

  /// A problem for each integration whose notifications cannot be delivered.
  var problems: [OperationalProblem] {
    integrations.compactMap { integration in
      outboxes[integration.key]?.problem.map { reason in
        let origin = integration.origin
        return OperationalProblem(
          .notification,
          subject: OperationalProblem.objectSubject(
            "alertmanagerconfig", namespace: origin.namespace, name: origin.name),
          "notifications to \(integration.receiver) do not arrive: \(reason)",
          fix: "check \(integration.path) of that AlertmanagerConfig; see 'keelson help alerts'")
      }
    }
  }

  /// Replaces the routing. The messages for removed integrations are dropped.
  mutating func configure(_ routings: [AlertRoutingConfig]) {
    self.routings = routings
    integrations = routings.flatMap(\.integrations)
    let keys = Set(integrations.map(\.key))
    outboxes = outboxes.filter { keys.contains($0.key) }
  }

  func destinations(of firing: FiringAlert) -> [(
    integration: ReceiverIntegration, route: AlertRoute
  )] {
    routings.flatMap { $0.destinations(of: firing.alert.labels, from: firing.rule) }
  }

  /// Queues notifications for the firing alerts. Returns whether the state must be saved again.
  mutating func queueNotifications(firing: [FiringAlert], now: Int64) -> Bool {
    let groups = alertGroups(of: firing)
    // Skip configurations with an invalid root route. They match no alerts, so their firing alerts
    // would be reported as resolved.
    let routed = routings.filter(\.hasRoutes).flatMap(\.integrations)
    let changes = routed.map {
      outboxes[$0.key, default: NotificationOutbox()].queueNotifications(
        to: groups[$0.key] ?? [:], for: $0, externalURL: externalURL, now: now)
    }
    delayedUntil = routed.compactMap { outboxes[$0.key]?.delayedGroups.values.min() }.min()
    return changes.contains(true)
  }

  /// Returns the groups of each integration, by its key. An Alertmanager gets all alerts at once,
  /// because it has its own groups and silences, and would resolve an alert that is withheld.
  private func alertGroups(of alerts: [FiringAlert]) -> [String: [Labels: NotificationOutbox
    .AlertGroup]]
  {
    var groups: [String: [Labels: NotificationOutbox.AlertGroup]] = [:]
    for firing in alerts {
      let alert = firing.alert
      for (integration, route) in destinations(of: firing) {
        let (labels, timing): (Labels, NotificationTiming) =
          integration.isAlertmanager
          ? ([:], Self.alertmanagerTiming) : (route.groupLabels(of: alert.labels), route.timing)
        let empty = NotificationOutbox.AlertGroup(timing: timing)
        let isSilenced =
          !integration.isAlertmanager && !firing.silences(for: integration.origin.namespace).isEmpty
        groups[integration.key, default: [:]][labels, default: empty].add(
          alert, isSilenced: isSilenced)
      }
    }
    return groups
  }

  mutating func beginSendingDueMessages(now: Int64) -> [Ruler.Effect] {
    integrations.compactMap { integration in
      outboxes[integration.key]?.beginSendingDueMessage(now: now).map { .post($0, to: integration) }
    }
  }

  /// Returns a warning for a dropped notification, and for the first of consecutive failures.
  mutating func handleDeliveryResult(
    _ integration: ReceiverIntegration, _ result: ReceiverIntegration.DeliveryResult, now: Int64
  ) -> AlertingWarning? {
    func warning(_ text: String) -> AlertingWarning {
      AlertingWarning(
        origin: integration.origin, reason: .notificationFailed,
        message: "\(integration.path): \(text)")
    }
    func dropNotification(_ reason: String) -> AlertingWarning {
      outboxes[integration.key]?.removeSentMessage(rejection: reason)
      return warning("\(reason); the notification was dropped")
    }
    let reason: String
    var retryAfter: Duration?
    switch result {
    case .status(200..<300), .delivered:
      outboxes[integration.key]?.removeSentMessage()
      return nil
    case .status(let status) where Self.permanentStatuses.contains(status):
      return dropNotification("the webhook returned HTTP status \(status)")
    case .rejected(let reason): return dropNotification(reason)
    case .delayed(let status, let delay):
      (reason, retryAfter) = ("the webhook returned HTTP status \(status)", delay)
    case .status(let status): reason = "the webhook returned HTTP status \(status)"
    case .failure(let text): reason = text
    }
    let isFirst =
      outboxes[integration.key]?.recordFailure(reason, retryAfter: retryAfter, now: now) == true
    return isFirst ? warning("\(reason); the notification will be retried") : nil
  }
}
