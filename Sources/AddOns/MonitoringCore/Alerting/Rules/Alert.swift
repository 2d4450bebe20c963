import Base
import PromQL

/// One series for which an alerting rule's expression is true. Times are in milliseconds since
/// 1970.
///
///     true --> pending --true for `for`--> firing --false for `keep_firing_for`--> resolved
///                 '--false--> removed
struct Alert: Equatable, Sendable {
  let labels: Labels
  var annotations: Labels
  var value: Double
  /// The link to the result of the rule's expression.
  let generatorURL: String
  var activeSince: Int64
  var firingSince: Int64?
  /// The time until which the alert keeps firing although its expression is false.
  var keepFiringUntil: Int64?

  var isFiring: Bool { firingSince != nil }
  var stateName: String { isFiring ? "firing" : "pending" }

  /// The series of the metric `ALERTS` that has the value 1 while the alert is in this state.
  var series: Labels {
    labels.overridden(by: [Labels.metricName: "ALERTS", "alertstate": stateName])
  }

  /// Returns a rule's alerts after an evaluation that produced `found`, sorted by their labels.
  static func updatedAlerts(
    _ known: [Alert], found: [Alert], by rule: MonitoringRule.CompiledRule, at time: Int64
  ) -> [Alert] {
    var missing = Dictionary(known.map { ($0.labels, $0) }) { first, _ in first }
    var alerts: [Alert] = []
    for var alert in found {
      if let before = missing.removeValue(forKey: alert.labels) {
        (alert.activeSince, alert.firingSince) = (before.activeSince, before.firingSince)
      }
      if !alert.isFiring, time - alert.activeSince >= rule.forMilliseconds {
        alert.firingSince = time
      }
      alerts.append(alert)
    }
    for var alert in missing.values where alert.isFiring {
      let end = alert.keepFiringUntil ?? time + rule.keepFiringMilliseconds
      alert.keepFiringUntil = end
      if time < end { alerts.append(alert) }
    }
    return alerts.sorted { $0.labels < $1.labels }
  }
}
