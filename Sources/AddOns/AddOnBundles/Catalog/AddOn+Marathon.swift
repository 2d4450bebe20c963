import JSON
import KubeClientCore

extension AddOn {
  static let marathon = AddOn(
    name: "marathon", version: 1,
    summary: "Marathon-compatible API for apps, groups and deployments",
    settings: [
      .address,
      AddOnSetting(
        name: "image", defaultValue: "docker.io/library/alpine:3",
        help: "container image for apps that specify no image, and for downloading `fetch` URIs",
        format: .init(description: "an image name") { !$0.contains(where: \.isWhitespace) }),
    ],
    preferredPort: 8443
  ) { MarathonBundle(context: $0).bundle }
}

private struct MarathonBundle: OpenAPISchemaBuilding {
  let context: AddOnContext

  private let namespace = "marathon"

  var bundle: AddOnBundle {
    let server = AddOnServerManifests(addOn: "marathon", context: context)
    let objects = [
      [
        APIObjectReference("v1", "Namespace", name: namespace).makeObject(),
        Self.deployment.definition,
      ],
      server.objects, RBACManifests.roleAndBinding(of: "marathon", in: namespace, processRules),
      RBACManifests.serviceAccountWithRole(
        "viewer", in: namespace, [deploymentsRule(["get", "list", "watch"])]),
      RBACManifests.serviceAccountWithRole(
        "operator", in: namespace,
        [
          deploymentsRule(["get", "list", "watch", "create"]),
          RBACManifests.rule("", ["pods"], ["create"]),
        ]),
    ]
    return AddOnBundle(
      objects: objects.flatMap(\.self),
      process: AddOnProcess(
        arguments: ["marathon-server", "--image", context["image"]] + server.arguments,
        healthURL: server.url + "/ping"), serverNames: server.serverNames,
      hints: [
        "Get a token:   TOKEN=$(kubectl -n \(namespace) create token operator)",
        "Call the API:  curl --cacert \(server.caFile) -u :$TOKEN \(server.url)/v2/apps",
        "Run an app:    keelson help marathon",
      ])
  }

  private static var deployment: CustomKindDefinition {
    let spec: JSONValue = [
      "version": text, "user": text, "address": text, "method": text, "path": text,
      "apps": listSchema(
        of: objectSchema(["id": text, "taskVersion": text, "definition": openObjectSchema()])),
      "groups": listSchema(of: objectSchema(["id": text, "dependencies": listSchema(of: text)])),
      "steps": listSchema(
        of: objectSchema(["actions": listSchema(of: objectSchema(["action": text, "app": text]))])),
      "cancels": listSchema(of: text), "kills": listSchema(of: text),
    ]
    let columns: JSONValue = [
      printerColumn("Version", ".spec.version"), printerColumn("Phase", ".status.phase"),
      printerColumn("Method", ".spec.method"), printerColumn("Path", ".spec.path"),
      printerColumn("User", ".spec.user"),
    ]
    return CustomKindDefinition(
      kind: "MarathonDeployment", spec: objectSchema(spec, required: ["version"]),
      status: objectSchema(["phase": text, "stepsDone": integer]),
      extraFields: ["additionalPrinterColumns": columns])
  }

  private var processRules: JSONValue {
    let manageVerbs: JSONValue = ["list", "watch", "create", "patch", "delete"]
    return [
      deploymentsRule(["list", "watch", "create", "delete"]),
      RBACManifests.rule("keelson.dev", ["marathondeployments/status"], ["update"]),
      RBACManifests.rule("apps", ["deployments"], manageVerbs),
      RBACManifests.rule("", ["services", "persistentvolumeclaims"], manageVerbs),
      RBACManifests.rule("", ["pods"], ["list", "watch", "patch", "delete"]),
    ]
  }

  private func deploymentsRule(_ verbs: JSONValue) -> JSONValue {
    RBACManifests.rule("keelson.dev", ["marathondeployments"], verbs)
  }
}
