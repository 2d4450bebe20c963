import JSON

/// The kinds of prometheus-operator that the monitor reads.
///
/// The schemas check the types of the main fields and keep all others, so that any chart applies.
/// The monitor tells by an Event of a field that it does not support.
enum MonitoringKinds {
  static let group = "monitoring.coreos.com"

  static let definitions = [
    definition("PodMonitor", shortName: "pmon", spec: monitor(endpoints: "podMetricsEndpoints")),
    definition("ServiceMonitor", shortName: "smon", spec: monitor(endpoints: "endpoints")),
    definition("PrometheusRule", shortName: "promrule", spec: ruleGroups),
    definition("AlertmanagerConfig", version: "v1alpha1", shortName: "amcfg", spec: routing),
  ]

  private static let text: JSONValue = ["type": "string"]
  private static let truth: JSONValue = ["type": "boolean"]

  private static func definition(
    _ kind: String, version: JSONValue = "v1", shortName: JSONValue, spec: JSONValue
  ) -> JSONValue {
    let plural = kind.lowercased() + "s"
    let schema: JSONValue = ["type": "object", "required": ["spec"], "properties": ["spec": spec]]
    let names: JSONValue = [
      "kind": .string(kind), "plural": .string(plural), "shortNames": [shortName],
      "categories": ["prometheus-operator"],
    ]
    let served: JSONValue = [
      "name": version, "served": true, "storage": true, "schema": ["openAPIV3Schema": schema],
    ]
    let address = ObjectAddress(
      "apiextensions.k8s.io/v1", "CustomResourceDefinition", name: "\(plural).\(group)")
    return address.object([
      "spec": [
        "group": .string(group), "scope": "Namespaced", "names": names, "versions": [served],
      ]
    ])
  }

  private static func monitor(endpoints: String) -> JSONValue {
    let step = object([
      "action": text, "sourceLabels": list(of: text), "separator": text, "regex": text,
      "targetLabel": text, "replacement": text,
    ])
    let endpoint = object([
      "port": text, "scheme": text, "path": text, "interval": text, "scrapeTimeout": text,
      "honorLabels": truth, "honorTimestamps": truth, "params": map(of: list(of: text)),
      "relabelings": list(of: step), "metricRelabelings": list(of: step),
    ])
    // This one is closed, since a selector with a misspelt field would select everything.
    let selector: JSONValue = [
      "type": "object",
      "properties": [
        "matchLabels": map(of: text), "matchExpressions": list(of: object(["key": text])),
      ],
    ]
    let fields: JSONValue = [
      "selector": selector,
      "namespaceSelector": object(["any": truth, "matchNames": list(of: text)]),
      "jobLabel": text, "podTargetLabels": list(of: text), "sampleLimit": ["type": "integer"],
      endpoints: list(of: endpoint),
    ]
    return object(fields, required: ["selector", .string(endpoints)])
  }

  private static var ruleGroups: JSONValue {
    // This one is closed, since a rule with a misspelt `for` would fire at once.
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
      "type": "object", "properties": ["groups": list(of: object(group, required: ["name"]))],
    ]
  }

  private static var routing: JSONValue {
    let matcher = object(["name": text, "value": text, "matchType": text], required: ["name"])
    let route = object([
      "receiver": text, "groupBy": list(of: text), "matchers": list(of: matcher),
      "repeatInterval": text, "routes": list(of: object(["receiver": text])),
    ])
    let webhook = object(["url": text, "sendResolved": truth, "maxAlerts": ["type": "integer"]])
    let receiver = object(["name": text, "webhookConfigs": list(of: webhook)], required: ["name"])
    return object(["route": route, "receivers": list(of: receiver)])
  }

  private static func object(_ properties: JSONValue, required: JSONValue = []) -> JSONValue {
    [
      "type": "object", "properties": properties, "required": required,
      "x-kubernetes-preserve-unknown-fields": true,
    ]
  }

  private static func list(of item: JSONValue) -> JSONValue { ["type": "array", "items": item] }

  private static func map(of value: JSONValue) -> JSONValue {
    ["type": "object", "additionalProperties": value]
  }
}
