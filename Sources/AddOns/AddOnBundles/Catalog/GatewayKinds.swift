import JSON
import KubeClientCore
import ReconcilerKit

/// The CustomResourceDefinitions of Gateway API. They keep the fields of unsupported features, so
/// that the reconciler can reject those instead of never seeing them.
enum GatewayKinds: SchemaParts {
  static var definitions: [JSONValue] {
    let hostnames = column("Hostnames", ".spec.hostnames")
    let routeColumns = [
      hostnames,
      column("Accepted", #".status.parents[*].conditions[?(@.type=="Accepted")].status"#),
    ]
    let gatewayColumns = [
      column("Class", ".spec.gatewayClassName"), column("Address", ".status.addresses[*].value"),
      column("Programmed", #".status.conditions[?(@.type=="Programmed")].status"#),
    ]
    let classColumns = [
      column("Controller", ".spec.controllerName"),
      column("Accepted", #".status.conditions[?(@.type=="Accepted")].status"#),
    ]
    let classSpec = object(
      ["controllerName": name, "description": text, "parametersRef": openObject()],
      required: ["controllerName"])
    return [
      definition("GatewayClass", ["gc"], classSpec, classColumns).merging([
        "spec": ["scope": "Cluster"]
      ]),
      definition("Gateway", ["gtw"], gateway, gatewayColumns),
      definition("HTTPRoute", [], route(httpMatch), routeColumns),
      definition("GRPCRoute", [], route(grpcMatch), routeColumns),
      definition("ReferenceGrant", ["refgrant"], grant, []),
    ]
  }

  private static func definition(
    _ kind: String, _ shortNames: JSONValue, _ spec: JSONValue, _ columns: [JSONValue]
  ) -> JSONValue {
    let age: JSONValue = ["name": "Age", "type": "date", "jsonPath": ".metadata.creationTimestamp"]
    let definition = CustomKind(
      group: GatewayAPI.group, kind: kind, shortNames: shortNames, categories: ["gateway-api"],
      spec: spec,
      status: columns.isEmpty ? .none : .some(openObject()),
      extraFields: ["additionalPrinterColumns": .array(columns + [age])]
    ).definition
    // The same storage versions as upstream, so that its definitions can replace these.
    let stored = kind == "ReferenceGrant" ? "v1beta1" : "v1"
    let versions = (kind == "GRPCRoute" ? ["v1"] : ["v1", "v1beta1"]).map {
      definition.at("spec", "versions").elements[0].merging([
        "name": .string($0), "storage": .bool($0 == stored),
      ])
    }
    return definition.merging([
      "metadata": [
        "annotations": ["api-approved.kubernetes.io": "unapproved, a subset of Gateway API"]
      ],
      "spec": ["versions": .array(versions)],
    ])
  }

  // MARK: - Values

  private static let name: JSONValue = ["type": "string", "minLength": 1, "maxLength": 253]
  private static let value: JSONValue = ["type": "string", "maxLength": 4096]
  private static let port: JSONValue = ["type": "integer", "minimum": 1, "maximum": 65535]
  private static let hostname = name.merging(["pattern": #"^(\*\.)?([-a-z0-9]+\.)*[-a-z0-9]+$"#])
  private static let duration = text.merging(["pattern": "^([0-9]{1,5}(ms|s|m|h)){1,4}$"])

  private static func list(_ item: JSONValue, upTo count: Int) -> JSONValue {
    list(of: item).merging(["maxItems": .integer(count)])
  }

  /// Returns an enum schema whose default is the first value.
  private static func enumeration(_ values: JSONValue...) -> JSONValue {
    text.merging(["enum": .array(values), "default": values[0]])
  }

  private static func reference(
    _ kind: JSONValue, group: String = "", _ extraFields: JSONValue = [:]
  )
    -> JSONValue
  {
    let fields: JSONValue = [
      "group": text.merging(["default": .string(group)]), "kind": text.merging(["default": kind]),
      "name": name, "namespace": name,
    ]
    return object(fields.merging(extraFields), required: ["name"])
  }

  // MARK: - Specs

  private static var gateway: JSONValue {
    let tls = object([
      "mode": enumeration("Terminate", "Passthrough"),
      "certificateRefs": list(reference("Secret"), upTo: 64),
      "options": openObject(), "frontendValidation": openObject(),
    ])
    let selector = object([
      "matchLabels": map(of: text), "matchExpressions": list(of: openObject()),
    ])
    let allowed = object([
      "namespaces": object(["from": enumeration("Same", "All", "Selector"), "selector": selector]),
      "kinds": list(object(["group": text, "kind": name], required: ["kind"]), upTo: 8),
    ])
    let listener = object(
      [
        "name": name, "hostname": hostname, "port": port, "protocol": name, "tls": tls,
        "allowedRoutes": allowed,
      ],
      required: ["name", "port", "protocol"])
    let listeners = list(listener, upTo: 64).merging([
      "minItems": 1, "x-kubernetes-list-type": "map", "x-kubernetes-list-map-keys": ["name"],
    ])
    return object(
      [
        "gatewayClassName": name, "listeners": listeners, "addresses": list(of: openObject()),
        "infrastructure": openObject(), "tls": openObject(),
      ],
      required: ["gatewayClassName", "listeners"])
  }

  private static func route(_ match: JSONValue) -> JSONValue {
    let weight: JSONValue = ["type": "integer", "minimum": 0, "maximum": 1_000_000, "default": 1]
    let backend = reference(
      "Service", ["port": port, "weight": weight, "filters": list(of: openObject())])
    let rule = object([
      "name": name, "matches": list(match, upTo: 64), "filters": list(filter, upTo: 16),
      "backendRefs": list(backend, upTo: 16),
      "timeouts": object(["request": duration, "backendRequest": duration]), "retry": openObject(),
      "sessionPersistence": openObject(),
    ])
    let parent = reference("Gateway", group: GatewayAPI.group, ["sectionName": name, "port": port])
    return object([
      "parentRefs": list(parent, upTo: 32), "hostnames": list(hostname, upTo: 16),
      "rules": list(rule, upTo: 16),
    ])
  }

  private static let comparisons = list(
    object(
      ["type": enumeration("Exact", "RegularExpression"), "name": name, "value": value],
      required: ["name", "value"]), upTo: 16)

  private static let httpMatch = object([
    "path": object([
      "type": enumeration("PathPrefix", "Exact", "RegularExpression"),
      "value": text.merging(["default": "/", "maxLength": 1024]),
    ]),
    "headers": comparisons, "queryParams": comparisons,
    "method": name.merging(["pattern": "^[A-Z]+$"]),
  ])

  private static let grpcMatch = object([
    "method": object([
      "type": enumeration("Exact", "RegularExpression"), "service": name, "method": name,
    ]), "headers": comparisons,
  ])

  private static var filter: JSONValue {
    let headers = list(
      object(["name": name, "value": value], required: ["name", "value"]), upTo: 16)
    let modifier = object(["set": headers, "add": headers, "remove": list(name, upTo: 16)])
    let path = object(
      ["type": name, "replaceFullPath": value, "replacePrefixMatch": value], required: ["type"])
    let redirect = object([
      "scheme": text.merging(["enum": ["http", "https"]]), "hostname": hostname, "port": port,
      "path": path,
      "statusCode": enumeration(302, 301, 303, 307, 308).merging(integer),
    ])
    return openObject(
      [
        "type": name, "requestHeaderModifier": modifier, "responseHeaderModifier": modifier,
        "requestRedirect": redirect, "urlRewrite": object(["hostname": hostname, "path": path]),
      ], required: ["type"])
  }

  private static var grant: JSONValue {
    let source = object(
      ["group": text, "kind": name, "namespace": name], required: ["group", "kind", "namespace"])
    let target = object(["group": text, "kind": name, "name": name], required: ["group", "kind"])
    return object(
      ["from": list(source, upTo: 16), "to": list(target, upTo: 16)], required: ["from", "to"])
  }
}
