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

private struct MarathonBundle: SchemaParts {
  let context: AddOnContext

  private let namespace = "marathon"

  var bundle: AddOnBundle {
    let server = AddOnServerParts(addOn: "marathon", context: context)
    let objects = [
      [ObjectAddress("v1", "Namespace", name: namespace).object(), Self.deployment.definition],
      server.objects, RBAC.grant(of: "marathon", in: namespace, processRules),
      RBAC.account("viewer", in: namespace, [deployments(["get", "list", "watch"])]),
      RBAC.account(
        "operator", in: namespace,
        [deployments(["get", "list", "watch", "create"]), RBAC.rule("", ["pods"], ["create"])]),
    ]
    return AddOnBundle(
      objects: objects.flatMap(\.self),
      process: AddOnProcess(
        arguments: ["marathon-server", "--image", context["image"]] + server.arguments,
        healthURL: server.url + "/ping"),
      serverNames: server.serverNames,
      hints: [
        "Get a token:   TOKEN=$(kubectl -n \(namespace) create token operator)",
        "Call the API:  curl --cacert \(server.caFile) -u :$TOKEN \(server.url)/v2/apps",
        "Run an app:    keelson help marathon",
      ])
  }

  private static var deployment: CustomKind {
    let spec: JSONValue = [
      "version": text, "user": text, "address": text, "method": text, "path": text,
      "apps": list(of: object(["id": text, "taskVersion": text, "definition": openObject()])),
      "groups": list(of: object(["id": text, "dependencies": list(of: text)])),
      "steps": list(of: object(["actions": list(of: object(["action": text, "app": text]))])),
      "cancels": list(of: text), "kills": list(of: text),
    ]
    let columns: JSONValue = [
      column("Version", ".spec.version"), column("Phase", ".status.phase"),
      column("Method", ".spec.method"), column("Path", ".spec.path"), column("User", ".spec.user"),
    ]
    return CustomKind(
      kind: "MarathonDeployment", spec: object(spec, required: ["version"]),
      status: object(["phase": text, "stepsDone": integer]),
      extraFields: ["additionalPrinterColumns": columns])
  }

  private var processRules: JSONValue {
    let manageVerbs: JSONValue = ["list", "watch", "create", "patch", "delete"]
    return [
      deployments(["list", "watch", "create", "delete"]),
      RBAC.rule("keelson.dev", ["marathondeployments/status"], ["update"]),
      RBAC.rule("apps", ["deployments"], manageVerbs),
      RBAC.rule("", ["services", "persistentvolumeclaims"], manageVerbs),
      RBAC.rule("", ["pods"], ["list", "watch", "patch", "delete"]),
    ]
  }

  private func deployments(_ verbs: JSONValue) -> JSONValue {
    RBAC.rule("keelson.dev", ["marathondeployments"], verbs)
  }
}
