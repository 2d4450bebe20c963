import Base
import JSON
import PromQL

extension Ruler {
  /// The time for which a listed alert is valid. Prometheus gives Alertmanager the same.
  private static let validityMilliseconds: Int64 = 240_000

  /// Returns Alertmanager's `/api/v2/alerts`, with the firing alerts of the request's namespace.
  public func alertsResponse(to request: AlertmanagerRequest, now: Int64) -> QueryAPI.Response {
    func parameter(_ name: String) -> String { request.parameters.first { $0.0 == name }?.1 ?? "" }
    func isVisible(_ namespace: String) -> Bool {
      request.isClusterWide || namespace == request.namespace
    }
    let filters: [LabelMatcher]
    let receiverFilter: LabelMatcher
    do {
      filters = try request.filters()
      let field = JSONField(.string(parameter("receiver")), path: "receiver")
      receiverFilter = try field.parsed { try LabelMatcher("receiver", .matches, $0) }
      try Silence.checkCost(of: [receiverFilter], at: field)
    } catch {
      return AlertmanagerRequest.failure(400, "\(error)")
    }
    let alerts = firingAlerts(now: now).compactMap { firing -> JSONValue? in
      let (labels, silences) = (firing.alert.labels, firing.silences(for: request.namespace))
      guard isVisible(labels["namespace"]) || isVisible(firing.rule.namespace),
        parameter(silences.isEmpty ? "active" : "silenced") != "false",
        filters.allSatisfy({ $0.accepts(labels[$0.name]) })
      else { return nil }
      let integrations = notifier.destinations(of: firing).map(\.integration)
      let receivers = Set(integrations.filter { isVisible($0.origin.namespace) }.map(\.receiver))
      guard receiverFilter.value.isEmpty || receivers.contains(where: receiverFilter.accepts) else {
        return nil
      }
      return Self.alertmanagerJSON(
        of: firing.alert, silences: silences, receivers: receivers.sorted(), now: now)
    }
    return (200, Bytes(JSONValue.array(alerts).text()))
  }

  private static func alertmanagerJSON(
    of alert: Alert, silences: [Silence], receivers: [String], now: Int64
  ) -> JSONValue {
    let status: JSONValue = [
      "state": silences.isEmpty ? "active" : "suppressed",
      "silencedBy": .array(silences.map { .string($0.id) }), "inhibitedBy": [],
    ]
    return [
      "labels": JSONValue(labels: alert.labels),
      "annotations": JSONValue(labels: alert.annotations),
      "fingerprint": .string(alert.labels.fingerprint), "status": status,
      "receivers": .array(receivers.map { ["name": .string($0)] }),
      "startsAt": JSONValue(time: alert.firingSince), "updatedAt": JSONValue(time: now),
      "endsAt": JSONValue(time: now + validityMilliseconds),
      "generatorURL": .string(alert.generatorURL),
    ]
  }
}
