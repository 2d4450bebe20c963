import Base
public import JSON
import PromQL

/// Shows rules and alerts as the `data` of Prometheus' `/api/v1/rules` and `/api/v1/alerts`.
extension Ruler {
  /// Returns the data of `/api/v1/alerts`. An alert that is silenced for the receivers in the
  /// add-on's namespace has the additional field `silencedBy`.
  public func alertsPage(now: Int64) -> JSONValue {
    let alerts = groups.valuesByKey.flatMap { scheduled in
      scheduled.state.alerts.map { alert -> JSONValue in
        let ids = firingAlert(alert, from: scheduled.group.origin, now: now)
          .silences(for: SourceObjectReference.privilegedNamespace).map(\.id)
        guard !ids.isEmpty else { return alert.page }
        return JSONMergePatch.apply(
          ["silencedBy": .array(ids.map(JSONValue.string))], to: alert.page)
      }
    }
    return ["alerts": .array(alerts)]
  }

  /// Returns the data of `/api/v1/rules`. If `type` is `alert` or `record`, only rules of that kind
  /// are included.
  public func rulesResponse(type: String?) -> JSONValue {
    ["groups": .array(groups.valuesByKey.map { $0.groupJSON(type: type) })]
  }
}

extension ScheduledRuleGroup {
  fileprivate func groupJSON(type: String?) -> JSONValue {
    let rules = group.rules.filter { type != ($0.isAlerting ? "record" : "alert") }
    return [
      "name": .string(group.name), "file": .string(group.origin.description),
      "rules": .array(rules.map(ruleJSON)), "interval": secondsJSON(group.intervalMilliseconds),
      "limit": .number(JSONNumber(Int64(group.limit))),
      "evaluationTime": secondsJSON(elapsedMilliseconds),
      "lastEvaluation": JSONValue(time: state.evaluatedAt),
    ]
  }

  private func ruleJSON(of rule: MonitoringRule) -> JSONValue {
    let own = state.rules[rule.key]
    var page = JSONObject()
    page["type"] = rule.isAlerting ? "alerting" : "recording"
    page["name"] = .string(rule.name)
    page["query"] = .string(rule.expression)
    page["labels"] = JSONValue(labels: rule.labels)
    page["health"] = own == nil ? "unknown" : own?.failure == nil ? "ok" : "err"
    if let failure = own?.failure { page["lastError"] = .string(failure) }
    page["lastEvaluation"] = JSONValue(time: state.evaluatedAt)
    guard rule.isAlerting else { return .object(page) }
    let alerts = own?.alerts ?? []
    page["state"] = .string(
      (alerts.first(where: \.isFiring) ?? alerts.first)?.stateName ?? "inactive")
    page["annotations"] = JSONValue(labels: rule.annotations)
    page["alerts"] = .array(alerts.map(\.page))
    if case .success(let compiled) = rule.compiled {
      page["duration"] = secondsJSON(compiled.forMilliseconds)
      page["keepFiringFor"] = secondsJSON(compiled.keepFiringMilliseconds)
    }
    return .object(page)
  }

  private func secondsJSON(_ milliseconds: Int64) -> JSONValue {
    let fraction = milliseconds.isMultiple(of: 1000) ? nil : JSONNumber(Double(milliseconds) / 1000)
    return .number(fraction ?? JSONNumber(milliseconds / 1000))
  }
}

extension Alert {
  var page: JSONValue {
    [
      "labels": JSONValue(labels: labels), "annotations": JSONValue(labels: annotations),
      "state": .string(stateName), "activeAt": JSONValue(time: activeSince),
      "value": .string(GoFloat.formatScientific(value)),
    ]
  }
}
