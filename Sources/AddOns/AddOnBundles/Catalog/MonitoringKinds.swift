import JSON

/// The kinds of prometheus-operator that the monitor reads.
///
/// The schemas check the types of the main fields and preserve all others, so that any chart can be
/// applied. The monitor reports unsupported fields with an Event.
enum MonitoringKinds: SchemaParts {
  static let group = "monitoring.coreos.com"

  static let definitions = [
    definition("PodMonitor", shortName: "pmon", spec: monitor(endpoints: "podMetricsEndpoints")),
    definition("ServiceMonitor", shortName: "smon", spec: monitor(endpoints: "endpoints")),
    definition("PrometheusRule", shortName: "promrule", spec: ruleGroups),
    definition("AlertmanagerConfig", version: "v1alpha1", shortName: "amcfg", spec: routing),
  ]

  private static func definition(
    _ kind: String, version: String = "v1", shortName: JSONValue, spec: JSONValue
  ) -> JSONValue {
    CustomKind(
      group: group, version: version, kind: kind, shortNames: [shortName],
      categories: ["prometheus-operator"], spec: spec
    ).definition
  }

  private static func monitor(endpoints: String) -> JSONValue {
    let step = openObject([
      "action": text, "sourceLabels": list(of: text), "separator": text, "regex": text,
      "targetLabel": text, "replacement": text,
    ])
    let endpoint = openObject([
      "port": text, "scheme": text, "path": text, "interval": text, "scrapeTimeout": text,
      "honorLabels": boolean, "honorTimestamps": boolean, "params": map(of: list(of: text)),
      "relabelings": list(of: step), "metricRelabelings": list(of: step),
    ])
    // Unknown fields are not preserved here, because a selector with a misspelled field would
    // select everything.
    let selector: JSONValue = [
      "type": "object",
      "properties": [
        "matchLabels": map(of: text), "matchExpressions": list(of: openObject(["key": text])),
      ],
    ]
    let fields: JSONValue = [
      "selector": selector,
      "namespaceSelector": openObject(["any": boolean, "matchNames": list(of: text)]),
      "jobLabel": text, "podTargetLabels": list(of: text), "sampleLimit": ["type": "integer"],
      endpoints: list(of: endpoint),
    ]
    return openObject(fields, required: ["selector", .string(endpoints)])
  }

  private static var ruleGroups: JSONValue {
    // Unknown fields are not preserved here, because a rule with a misspelled `for` would fire
    // immediately.
    let rule: JSONValue = [
      "type": "object", "required": ["expr"],
      "properties": [
        "alert": text, "record": text, "expr": ["x-kubernetes-int-or-string": true], "for": text,
        "keep_firing_for": text, "labels": map(of: text), "annotations": map(of: text),
      ],
    ]
    let group: JSONValue = [
      "name": text, "interval": text, "query_offset": text, "limit": ["type": "integer"],
      "labels": map(of: text), "rules": list(of: rule),
    ]
    return [
      "type": "object", "properties": ["groups": list(of: openObject(group, required: ["name"]))],
    ]
  }

  private static var routing: JSONValue {
    let matcher = openObject(["name": text, "value": text, "matchType": text], required: ["name"])
    let route = openObject([
      "receiver": text, "groupBy": list(of: text), "matchers": list(of: matcher),
      "repeatInterval": text, "routes": list(of: openObject(["receiver": text])),
    ])
    let webhook = openObject([
      "url": text, "sendResolved": boolean, "maxAlerts": ["type": "integer"],
    ])
    let receiver = openObject(
      ["name": text, "webhookConfigs": list(of: webhook)], required: ["name"])
    return openObject(["route": route, "receivers": list(of: receiver)])
  }
}
