import PromQL

/// Sorts the firing alerts into the outboxes of their webhooks. Times count milliseconds.
struct Notifier: Sendable {
  /// The keys are those of the webhooks.
  private(set) var outboxes: [String: Outbox]
  private let externalURL: String
  private var routings: [Routing] = []
  private var webhooks: [Webhook] = []

  /// An Alertmanager takes an alert for resolved unless it hears of it every few minutes.
  private static let alertmanagerRepeatMilliseconds: Int64 = 60_000
  /// These statuses refuse the message itself, so that no later attempt could do better.
  private static let finalStatuses = [400, 413, 422]

  init(outboxes: [String: Outbox], externalURL: String) {
    self.externalURL = externalURL
    self.outboxes = outboxes
  }

  var due: Int64? { webhooks.compactMap { outboxes[$0.key]?.due }.min() }

  /// The messages for a webhook that is gone are dropped.
  mutating func configure(_ routings: [Routing]) {
    self.routings = routings
    webhooks = routings.flatMap(\.webhooks)
    let keys = Set(webhooks.map(\.key))
    outboxes = outboxes.filter { keys.contains($0.key) }
  }

  /// Takes all alerts that fire. Returns whether anything has changed that a restart must know.
  mutating func update(firing: [(alert: Alert, rule: Origin)], now: Int64) -> Bool {
    var groups: [String: [Labels: Outbox.Group]] = [:]
    for (alert, rule) in firing {
      for (webhook, route) in routings.flatMap({ $0.destinations(of: alert.labels, from: rule) }) {
        let (labels, interval): (Labels, Int64?) =
          webhook.isAlertmanager
          ? ([:], Self.alertmanagerRepeatMilliseconds)
          : (route.groupLabels(of: alert.labels), route.repeatMilliseconds)
        let empty = Outbox.Group(repeatMilliseconds: interval)
        groups[webhook.key, default: [:]][labels, default: empty].alerts[alert.labels] = alert
      }
    }
    // A configuration whose top route is wrong gets no alerts, which must not read as resolved.
    let changes = routings.filter(\.hasRoutes).flatMap(\.webhooks).map {
      outboxes[$0.key, default: Outbox()].update(
        to: groups[$0.key] ?? [:], for: $0, externalURL: externalURL, now: now)
    }
    return changes.contains(true)
  }

  mutating func posts(now: Int64) -> [Ruler.Effect] {
    webhooks.compactMap { webhook in
      outboxes[webhook.key]?.post(now: now).map { .post($0, to: webhook) }
    }
  }

  /// Takes the end of a post. Of several failures in a row only the first is complained of.
  mutating func finish(_ webhook: Webhook, _ answer: Webhook.Answer, now: Int64) -> Complaint? {
    func complaint(_ text: String) -> Complaint {
      Complaint(
        origin: webhook.origin, reason: .notificationFailed, message: "\(webhook.path): \(text)")
    }
    let reason: String
    switch answer {
    case .status(200..<300):
      outboxes[webhook.key]?.advance()
      return nil
    case .status(let status) where Self.finalStatuses.contains(status):
      outboxes[webhook.key]?.advance()
      return complaint("the webhook returned HTTP status \(status); the notification was dropped")
    case .status(let status): reason = "the webhook returned HTTP status \(status)"
    case .failure(let text): reason = text
    }
    let isFirst = outboxes[webhook.key]?.fail(now: now) == true
    return isFirst ? complaint("\(reason); the notification will be retried") : nil
  }
}
