import DeliveryCore
import JSON
import KubeClientCore

/// The definitions of Pipeline and Release.
///
/// Name lengths are limited so that a release name and a test name together fit in the 63
/// characters of a Job name.
enum PipelineKinds: OpenAPISchemaBuilding {
  static let definitions = [
    CustomKindDefinition(
      kind: "Pipeline", spec: pipeline, status: openObjectSchema(),
      extraFields: crdVersionFields(
        nameLength: 30, firstColumn: printerColumn("Release", ".status.release"))),
    CustomKindDefinition(
      kind: "Release", spec: release, status: openObjectSchema(),
      extraFields: crdVersionFields(
        nameLength: 36, firstColumn: printerColumn("Author", ".status.commit.author"))),
  ].map(\.definition)

  private static let pipeline = objectSchema(
    [
      "source": source, "build": build, "tests": tests, "deploy": deploy, "notify": notify,
      "testNamespace": nameSchema(length: 63),
      "timeoutSeconds": integerSchema(1...86_400, default: 1800),
      "historyLimit": integerSchema(1...100, default: 10),
    ], required: ["source"])

  private static let source = objectSchema(
    [
      "url": withValidation(
        text.merging(["maxLength": 2048]), "self.matches('^((https?|ssh|git)://|[^-/@][^/@]*@)')",
        "must begin with https://, http://, ssh://, git:// or USER@HOST:"),
      "branch": revision, "secretName": text, "pollSeconds": integerSchema(0...86_400, default: 30),
    ], required: ["url"])

  private static let build = objectSchema([
    "context": text, "dockerfile": text, "target": text, "args": mapSchema(of: text),
    "secretName": text, "noCache": boolean, "resources": openObjectSchema(),
  ])

  private static let test = objectSchema(
    [
      "name": nameSchema(length: 15), "command": listSchema(of: text).merging(["minItems": 1]),
      "image": text, "env": listSchema(of: openObjectSchema()), "resources": openObjectSchema(),
      "servePort": integerSchema(1...65_535),
    ], required: ["name", "command"])

  private static let tests = listSchema(of: test).merging([
    "maxItems": 32, "x-kubernetes-list-type": "map", "x-kubernetes-list-map-keys": ["name"],
  ])

  private static let deploy = objectSchema(
    [
      "kind": text.merging(["enum": ["Deployment", "Rollout"], "default": "Deployment"]),
      "approval": text.merging(["enum": ["Automatic", "Manual"], "default": "Automatic"]),
      "name": text, "container": text,
    ], required: ["name"])

  private static let notify = withValidation(
    objectSchema([
      "url": text.merging(["pattern": #"^https?://\S+$"#]), "secretName": text,
      "phases": listSchema(of: text.merging(["enum": ["Failed", "Succeeded", "Superseded"]]))
        .merging(["default": ["Failed"]]),
    ]), "has(self.url) != has(self.secretName)", "specify either url or secretName")

  private static let release = objectSchema(
    [
      "pipeline": withValidation(nameSchema(length: 30), "self == oldSelf", "cannot be changed"),
      "revision": withValidation(revision, "self == oldSelf", "cannot be changed"),
      "approved": boolean,
    ], required: ["pipeline"])

  private static let revision = text.merging(["maxLength": 255, "pattern": #"^[^-+\s:*][^\s:*]*$"#])

  private static func nameSchema(length: JSONValue) -> JSONValue {
    text.merging(["maxLength": length, "pattern": "^[a-z0-9]([-a-z0-9]*[a-z0-9])?$"])
  }

  private static func integerSchema(_ range: ClosedRange<Int64>, default value: JSONValue = .null)
    -> JSONValue
  {
    integer.merging([
      "minimum": .integer(range.lowerBound),
      "maximum": .integer(range.upperBound), "default": value,
    ])
  }

  private static func withValidation(_ schema: JSONValue, _ rule: JSONValue, _ message: JSONValue)
    -> JSONValue
  {
    schema.merging(["x-kubernetes-validations": [["rule": rule, "message": message]]])
  }

  private static func crdVersionFields(nameLength: JSONValue, firstColumn: JSONValue) -> JSONValue {
    let metadata: JSONValue = [
      "type": "object", "properties": ["name": nameSchema(length: nameLength)],
    ]
    return [
      "schema": ["openAPIV3Schema": ["properties": ["metadata": metadata]]],
      "additionalPrinterColumns": [
        firstColumn, printerColumn("Phase", ".status.phase"), ageColumn,
        printerColumn("Message", ".status.message"),
      ],
    ]
  }
}
