import JSON
import KubeClientCore
import ReconcilerKit

/// The CustomResourceDefinitions of Gateway API. They preserve the fields of unsupported features,
/// so that the reconciler can reject these fields instead of the API server silently pruning them.
enum GatewayKinds: OpenAPISchemaBuilding {
  static var definitions: [JSONValue] {
    let routeColumns = [
      printerColumn("Hostnames", ".spec.hostnames"),
      printerColumn("Accepted", #".status.parents[*].conditions[?(@.type=="Accepted")].status"#),
    ]
    let gatewayColumns = [
      printerColumn("Class", ".spec.gatewayClassName"),
      printerColumn("Address", ".status.addresses[*].value"),
      printerColumn("Programmed", #".status.conditions[?(@.type=="Programmed")].status"#),
    ]
    let classColumns = [
      printerColumn("Controller", ".spec.controllerName"),
      printerColumn("Accepted", #".status.conditions[?(@.type=="Accepted")].status"#),
    ]
    let classSpec = objectSchema(
      ["controllerName": name, "description": text, "parametersRef": openObjectSchema()],
      required: ["controllerName"])
    return [
      customResourceDefinition("GatewayClass", ["gc"], classSpec, classColumns).merging([
        "spec": ["scope": "Cluster"]
      ]), customResourceDefinition("Gateway", ["gtw"], gateway, gatewayColumns),
      customResourceDefinition("HTTPRoute", [], routeSchema(httpMatch), routeColumns),
      customResourceDefinition("GRPCRoute", [], routeSchema(grpcMatch), routeColumns),
      customResourceDefinition("ReferenceGrant", ["refgrant"], grant, []),
    ]
  }

  private static func customResourceDefinition(
    _ kind: String, _ shortNames: JSONValue, _ spec: JSONValue, _ columns: [JSONValue]
  ) -> JSONValue {
    let definition = CustomKindDefinition(
      group: GatewayAPI.group, kind: kind, shortNames: shortNames, categories: ["gateway-api"],
      spec: spec, status: columns.isEmpty ? .none : .some(openObjectSchema()),
      extraFields: ["additionalPrinterColumns": .array(columns + [ageColumn])]
    ).definition
    // Use the same storage versions as upstream, so that the upstream definitions can replace
    // these.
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

  private static func listSchema(_ item: JSONValue, upTo count: Int) -> JSONValue {
    listSchema(of: item).merging(["maxItems": .integer(count)])
  }

  private static func enumSchema(_ values: JSONValue...) -> JSONValue {
    text.merging(["enum": .array(values), "default": values[0]])
  }

  private static func referenceSchema(
    _ kind: JSONValue, group: String = "", _ extraFields: JSONValue = [:]
  ) -> JSONValue {
    let fields: JSONValue = [
      "group": text.merging(["default": .string(group)]), "kind": text.merging(["default": kind]),
      "name": name, "namespace": name,
    ]
    return objectSchema(fields.merging(extraFields), required: ["name"])
  }

  // MARK: - Specs

  private static var gateway: JSONValue {
    let tls = objectSchema([
      "mode": enumSchema("Terminate", "Passthrough"),
      "certificateRefs": listSchema(referenceSchema("Secret"), upTo: 64),
      "options": openObjectSchema(), "frontendValidation": openObjectSchema(),
    ])
    let selector = objectSchema([
      "matchLabels": mapSchema(of: text), "matchExpressions": listSchema(of: openObjectSchema()),
    ])
    let allowed = objectSchema([
      "namespaces": objectSchema([
        "from": enumSchema("Same", "All", "Selector"), "selector": selector,
      ]),
      "kinds": listSchema(
        objectSchema(["group": text, "kind": name], required: ["kind"]), upTo: 8),
    ])
    let listener = objectSchema(
      [
        "name": name, "hostname": hostname, "port": port, "protocol": name, "tls": tls,
        "allowedRoutes": allowed,
      ],
      required: ["name", "port", "protocol"])
    let listeners = listSchema(listener, upTo: 64).merging([
      "minItems": 1, "x-kubernetes-list-type": "map", "x-kubernetes-list-map-keys": ["name"],
    ])
    return objectSchema(
      [
        "gatewayClassName": name, "listeners": listeners,
        "addresses": listSchema(of: openObjectSchema()), "infrastructure": openObjectSchema(),
        "tls": openObjectSchema(),
      ], required: ["gatewayClassName", "listeners"])
  }

  private static func routeSchema(_ match: JSONValue) -> JSONValue {
    let weight: JSONValue = ["type": "integer", "minimum": 0, "maximum": 1_000_000, "default": 1]
    let backend = referenceSchema(
      "Service", ["port": port, "weight": weight, "filters": listSchema(of: openObjectSchema())])
    let rule = objectSchema([
      "name": name, "matches": listSchema(match, upTo: 64), "filters": listSchema(filter, upTo: 16),
      "backendRefs": listSchema(backend, upTo: 16),
      "timeouts": objectSchema(["request": duration, "backendRequest": duration]),
      "retry": openObjectSchema(), "sessionPersistence": openObjectSchema(),
    ])
    let parent = referenceSchema(
      "Gateway", group: GatewayAPI.group, ["sectionName": name, "port": port])
    return objectSchema([
      "parentRefs": listSchema(parent, upTo: 32), "hostnames": listSchema(hostname, upTo: 16),
      "rules": listSchema(rule, upTo: 16),
    ])
  }

  private static let comparisons = listSchema(
    objectSchema(
      ["type": enumSchema("Exact", "RegularExpression"), "name": name, "value": value],
      required: ["name", "value"]), upTo: 16)

  private static let httpMatch = objectSchema([
    "path": objectSchema([
      "type": enumSchema("PathPrefix", "Exact", "RegularExpression"),
      "value": text.merging(["default": "/", "maxLength": 1024]),
    ]),
    "headers": comparisons, "queryParams": comparisons,
    "method": name.merging(["pattern": "^[A-Z]+$"]),
  ])

  private static let grpcMatch = objectSchema([
    "method": objectSchema([
      "type": enumSchema("Exact", "RegularExpression"), "service": name, "method": name,
    ]),
    "headers": comparisons,
  ])

  private static var filter: JSONValue {
    let headers = listSchema(
      objectSchema(["name": name, "value": value], required: ["name", "value"]), upTo: 16)
    let modifier = objectSchema([
      "set": headers, "add": headers, "remove": listSchema(name, upTo: 16),
    ])
    let path = objectSchema(
      ["type": name, "replaceFullPath": value, "replacePrefixMatch": value], required: ["type"])
    let redirect = objectSchema([
      "scheme": text.merging(["enum": ["http", "https"]]), "hostname": hostname, "port": port,
      "path": path, "statusCode": enumSchema(302, 301, 303, 307, 308).merging(integer),
    ])
    return openObjectSchema(
      [
        "type": name, "requestHeaderModifier": modifier, "responseHeaderModifier": modifier,
        "requestRedirect": redirect,
        "urlRewrite": objectSchema(["hostname": hostname, "path": path]),
      ], required: ["type"])
  }

  private static var grant: JSONValue {
    let source = objectSchema(
      ["group": text, "kind": name, "namespace": name], required: ["group", "kind", "namespace"])
    let target = objectSchema(
      ["group": text, "kind": name, "name": name], required: ["group", "kind"])
    return objectSchema(
      ["from": listSchema(source, upTo: 16), "to": listSchema(target, upTo: 16)],
      required: ["from", "to"])
  }
}
