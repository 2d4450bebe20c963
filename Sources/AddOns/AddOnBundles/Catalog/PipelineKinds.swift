import DeliveryCore
import JSON
import KubeClientCore

/// The definitions of Pipeline and Release.
///
/// Name lengths are limited so that a release name and a test name together fit in the 63
/// characters of a Job name.
enum PipelineKinds: SchemaParts {
  static let definitions = [
    CustomKind(
      kind: "Pipeline", spec: pipeline, status: openObject(),
      extraFields: version(nameLength: 30, firstColumn: column("Release", ".status.release"))),
    CustomKind(
      kind: "Release", spec: release, status: openObject(),
      extraFields: version(nameLength: 36, firstColumn: column("Author", ".status.commit.author"))),
  ].map(\.definition)

  private static let pipeline = object(
    [
      "source": source, "build": build, "tests": tests, "deploy": deploy, "notify": notify,
      "testNamespace": name(length: 63),
      "timeoutSeconds": number(1...86_400, default: 1800),
      "historyLimit": number(1...100, default: 10),
    ], required: ["source"])

  private static let source = object(
    [
      "url": withValidation(
        text.merging(["maxLength": 2048]), "self.matches('^((https?|ssh|git)://|[^-/@][^/@]*@)')",
        "must begin with https://, http://, ssh://, git:// or USER@HOST:"),
      "branch": revision, "secretName": text, "pollSeconds": number(0...86_400, default: 30),
    ], required: ["url"])

  private static let build = object([
    "context": text, "dockerfile": text, "target": text, "args": map(of: text), "secretName": text,
    "noCache": boolean,
    "resources": openObject(),
  ])

  private static let test = object(
    [
      "name": name(length: 15), "command": list(of: text).merging(["minItems": 1]), "image": text,
      "env": list(of: openObject()), "resources": openObject(), "servePort": number(1...65_535),
    ], required: ["name", "command"])

  private static let tests = list(of: test).merging([
    "maxItems": 32, "x-kubernetes-list-type": "map", "x-kubernetes-list-map-keys": ["name"],
  ])

  private static let deploy = object(
    [
      "kind": text.merging(["enum": ["Deployment", "Rollout"], "default": "Deployment"]),
      "approval": text.merging(["enum": ["Automatic", "Manual"], "default": "Automatic"]),
      "name": text, "container": text,
    ], required: ["name"])

  private static let notify = withValidation(
    object([
      "url": text.merging(["pattern": #"^https?://\S+$"#]), "secretName": text,
      "phases": list(of: text.merging(["enum": ["Failed", "Succeeded", "Superseded"]]))
        .merging(["default": ["Failed"]]),
    ]), "has(self.url) != has(self.secretName)", "specify either url or secretName")

  private static let release = object(
    [
      "pipeline": withValidation(name(length: 30), "self == oldSelf", "cannot be changed"),
      "revision": withValidation(revision, "self == oldSelf", "cannot be changed"),
      "approved": boolean,
    ], required: ["pipeline"])

  private static let revision = text.merging([
    "maxLength": 255, "pattern": #"^[^-+\s:*][^\s:*]*$"#,
  ])

  private static func name(length: JSONValue) -> JSONValue {
    text.merging(["maxLength": length, "pattern": "^[a-z0-9]([-a-z0-9]*[a-z0-9])?$"])
  }

  private static func number(_ range: ClosedRange<Int64>, default value: JSONValue = .null)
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

  private static func version(nameLength: JSONValue, firstColumn: JSONValue) -> JSONValue {
    let metadata: JSONValue = ["type": "object", "properties": ["name": name(length: nameLength)]]
    return [
      "schema": ["openAPIV3Schema": ["properties": ["metadata": metadata]]],
      "additionalPrinterColumns": [
        firstColumn, column("Phase", ".status.phase"),
        column("Age", ".metadata.creationTimestamp").merging(["type": "date"]),
        column("Message", ".status.message"),
      ],
    ]
  }
}
