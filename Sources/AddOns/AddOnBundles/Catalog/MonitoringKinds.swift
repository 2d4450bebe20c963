import JSON
import KubeClientCore

/// The kinds that the monitor reads: those of prometheus-operator, and Silence.
///
/// The schemas check the types of the main fields and preserve all others, so that any chart can be
/// applied. The monitor reports unsupported fields with an Event.
enum MonitoringKinds: OpenAPISchemaBuilding {
  static let group = "monitoring.coreos.com"

  static let definitions = [
    customResourceDefinition(
      "PodMonitor", shortName: "pmon", spec: monitorSchema(endpoints: "podMetricsEndpoints")),
    customResourceDefinition(
      "ServiceMonitor", shortName: "smon", spec: monitorSchema(endpoints: "endpoints")),
    customResourceDefinition("PrometheusRule", shortName: "promrule", spec: ruleGroups),
    customResourceDefinition(
      "AlertmanagerConfig", version: "v1alpha1", shortName: "amcfg", spec: routing),
    CustomKindDefinition(
      kind: "Silence", spec: silence, extraFields: ["additionalPrinterColumns": silenceColumns]
    ).definition,
  ]

  private static func customResourceDefinition(
    _ kind: String, version: String = "v1", shortName: JSONValue, spec: JSONValue
  ) -> JSONValue {
    CustomKindDefinition(
      group: group, version: version, kind: kind, shortNames: [shortName],
      categories: ["prometheus-operator"], spec: spec
    ).definition
  }

  private static func monitorSchema(endpoints: String) -> JSONValue {
    let step = openObjectSchema([
      "action": text, "sourceLabels": listSchema(of: text), "separator": text, "regex": text,
      "targetLabel": text, "replacement": text,
    ])
    let endpoint = openObjectSchema([
      "port": text, "scheme": text, "path": text, "interval": text, "scrapeTimeout": text,
      "honorLabels": boolean, "honorTimestamps": boolean,
      "params": mapSchema(of: listSchema(of: text)),
      "relabelings": listSchema(of: step), "metricRelabelings": listSchema(of: step),
    ])
    // Unknown fields are not preserved here, because a selector with a misspelled field would
    // select everything.
    let selector: JSONValue = [
      "type": "object",
      "properties": [
        "matchLabels": mapSchema(of: text),
        "matchExpressions": listSchema(of: openObjectSchema(["key": text])),
      ],
    ]
    let fields: JSONValue = [
      "selector": selector,
      "namespaceSelector": openObjectSchema(["any": boolean, "matchNames": listSchema(of: text)]),
      "jobLabel": text, "podTargetLabels": listSchema(of: text), "sampleLimit": ["type": "integer"],
      endpoints: listSchema(of: endpoint),
    ]
    return openObjectSchema(fields, required: ["selector", .string(endpoints)])
  }

  private static var ruleGroups: JSONValue {
    // Unknown fields are not preserved here, because a rule with a misspelled `for` would fire
    // immediately.
    let rule: JSONValue = [
      "type": "object", "required": ["expr"],
      "properties": [
        "alert": text, "record": text, "expr": ["x-kubernetes-int-or-string": true], "for": text,
        "keep_firing_for": text, "labels": mapSchema(of: text), "annotations": mapSchema(of: text),
      ],
    ]
    let group: JSONValue = [
      "name": text, "interval": text, "query_offset": text, "limit": ["type": "integer"],
      "labels": mapSchema(of: text), "rules": listSchema(of: rule),
    ]
    return [
      "type": "object",
      "properties": ["groups": listSchema(of: openObjectSchema(group, required: ["name"]))],
    ]
  }

  private static var routing: JSONValue {
    let matcher = openObjectSchema(
      ["name": text, "value": text, "matchType": text], required: ["name"])
    let route = openObjectSchema([
      "receiver": text, "groupBy": listSchema(of: text), "matchers": listSchema(of: matcher),
      "groupWait": text, "groupInterval": text, "repeatInterval": text,
      "routes": listSchema(of: openObjectSchema(["receiver": text])),
    ])
    let webhook = openObjectSchema(["url": text, "sendResolved": boolean, "maxAlerts": integer])
    let receiver = openObjectSchema(
      ["name": text, "webhookConfigs": listSchema(of: webhook)], required: ["name"])
    return openObjectSchema(["route": route, "receivers": listSchema(of: receiver)])
  }

  /// Unknown fields are not preserved, because a misspelled field would silence other alerts.
  private static var silence: JSONValue {
    let time = text.merging(["format": "date-time"])
    let matcher = objectSchema(
      [
        "name": text.merging(["minLength": 1, "maxLength": 1024]),
        "value": text.merging(["maxLength": 4096]),
        "matchType": text.merging(["enum": ["=", "!=", "=~", "!~"]]),
      ], required: ["name", "value"])
    // The evaluation of `find` fails if the regular expression is invalid.
    let isValid =
      "!self.?matchType.orValue('=').endsWith('~') || ''.find('^(?:' + self.value + ')$') == ''"
    let rejectsEmpty =
      "self.exists(m, m.?matchType.orValue('=').startsWith('!') == "
      + "(m.?matchType.orValue('=').endsWith('~') ? ''.matches('^(?:' + m.value + ')$') "
      + ": m.value == ''))"
    let matchers = listSchema(
      of: matcher.merging(validations([isValid: "value must be a regular expression"]))
    ).merging(validations([rejectsEmpty: "at least one matcher must not match the empty string"]))
    let fields: JSONValue = [
      "matchers": matchers.merging(["minItems": 1, "maxItems": 32]),
      "startsAt": time, "endsAt": time,
      "duration": text.merging(["maxLength": 30]).merging(
        validations([
          "self.matches('^([0-9]{1,5}w)?([0-9]{1,5}d)?([0-9]{1,5}h)?([0-9]{1,5}m)?([0-9]{1,5}s)?$')":
            "must be whole numbers with the units w, d, h, m and s, in that order, such as 1h30m",
          "!self.matches('^(0+[wdhms])*$')": "must not be zero",
        ])),
      "createdBy": text.merging(["maxLength": 256]), "comment": text.merging(["maxLength": 4096]),
    ]
    return objectSchema(fields, required: ["matchers"]).merging(
      validations([
        "has(self.endsAt) || has(self.duration)": "specify either endsAt or duration",
        "!has(self.endsAt) || !has(self.duration)":
          "specify either endsAt or duration; if amtool has set endsAt, delete the Silence first",
        "!has(self.endsAt) || !has(self.startsAt) || self.endsAt >= self.startsAt":
          "endsAt must not be before startsAt",
      ]))
  }

  /// The admission policy that rejects a new Silence that has already ended. The rules of a schema
  /// cannot read the time.
  static var silencePolicy: [JSONValue] {
    let (api, name) = ("admissionregistration.k8s.io/v1", "silences.keelson.dev")
    let seconds =
      "object.spec.duration.findAll('[0-9]+[wdhms]').map(part, int(part.find('[0-9]+')) * "
      + "{'w': 604800, 'd': 86400, 'h': 3600, 'm': 60, 's': 1}[part.find('[a-z]')]).sum()"
    let now = "int(timestamp(object.metadata.creationTimestamp))"
    let endsLater = "!has(object.spec.endsAt) || int(timestamp(object.spec.endsAt)) >= \(now)"
    let lastsLonger =
      "!has(object.spec.startsAt) || !has(object.spec.duration) || "
      + "int(timestamp(object.spec.startsAt)) + \(seconds) >= \(now)"
    let resources: JSONValue = [
      "apiGroups": ["keelson.dev"], "apiVersions": ["*"], "operations": ["CREATE"],
      "resources": ["silences"],
    ]
    let validations: JSONValue = [
      ["expression": .string(endsLater), "message": "spec.endsAt must be in the future"],
      [
        "expression": .string(lastsLonger),
        "message": "spec.startsAt plus spec.duration must be in the future",
      ],
    ]
    return [
      APIObjectReference(api, "ValidatingAdmissionPolicy", name: name).makeObject([
        "spec": ["matchConstraints": ["resourceRules": [resources]], "validations": validations]
      ]),
      APIObjectReference(api, "ValidatingAdmissionPolicyBinding", name: name).makeObject([
        "spec": ["policyName": .string(name), "validationActions": ["Deny"]]
      ]),
    ]
  }

  private static func validations(_ messagesByRule: KeyValuePairs<String, String>) -> JSONValue {
    let rules = messagesByRule.map { rule, message -> JSONValue in
      ["rule": .string(rule), "message": .string(message)]
    }
    return ["x-kubernetes-validations": .array(rules)]
  }

  private static var silenceColumns: JSONValue {
    [
      printerColumn("Ends", ".spec.endsAt"), printerColumn("Duration", ".spec.duration"),
      printerColumn("Author", ".spec.createdBy"), printerColumn("Comment", ".spec.comment"),
      ageColumn,
    ]
  }
}
