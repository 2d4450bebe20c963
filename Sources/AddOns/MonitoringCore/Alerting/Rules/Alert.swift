import Base
import PromQL

/// One series for which an alerting rule's expression holds. Times count milliseconds since 1970.
///
///     holds --> pending --has held `for`--> firing --has not held `keep_firing_for`--> resolved
///                  '--does not hold--> forgotten
struct Alert: Equatable, Sendable {
  let labels: Labels
  var annotations: Labels
  var value: Double
  /// The link leads to the value of the rule's expression.
  let generatorURL: String
  var activeSince: Int64
  var firingSince: Int64?
  /// The alert fires until then, although its expression does not hold.
  var keepFiringUntil: Int64?

  var isFiring: Bool { firingSince != nil }
  var stateName: String { isFiring ? "firing" : "pending" }

  /// The series of the metric `ALERTS` that has the value 1 while the alert is in this state.
  var series: Labels {
    labels.overridden(by: [Labels.metricName: "ALERTS", "alertstate": stateName])
  }

  /// Returns a rule's alerts after an evaluation at which `found` held, sorted by their labels.
  static func advance(
    _ known: [Alert], found: [Alert], by rule: MonitoringRule.Compiled, at time: Int64
  )
    -> [Alert]
  {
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
