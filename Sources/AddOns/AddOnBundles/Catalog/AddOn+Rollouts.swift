import DeliveryCore
import JSON
import KubeClientCore

extension AddOn {
  static let rollouts = AddOn(
    name: "rollouts", version: 1, summary: "Blue-green and canary rollouts with automatic rollback",
    cleanup: Cleanup(
      collections: WatchedCollection.ofRollouts, writes: RolloutController.cleanupWrites)
  ) { context in
    let replicaOverrideSwitch = APIObjectReference.replicaOverrideSwitch.makeObject()
    return AddOnBundle(
      objects: [RolloutsBundle.kind.definition, replicaOverrideSwitch]
        + RBACManifests.userRoles(of: "rollouts", RolloutsBundle.resources)
        + RBACManifests.roleAndBinding(of: "rollouts", RolloutsBundle.rules),
      process: AddOnProcess(
        arguments: ["rollout", "controller", "--kubeconfig", context.kubeconfig]),
      hints: [
        "Use a canary:     kubectl annotate deployment NAME keelson.dev/strategy=canary",
        "Configure steps:  keelson help canaries",
      ])
  }
}

private enum RolloutsBundle: OpenAPISchemaBuilding {
  static var kind: CustomKindDefinition {
    let scale: JSONValue = [
      "specReplicasPath": ".spec.replicas", "statusReplicasPath": ".status.replicas",
      "labelSelectorPath": ".status.selector",
    ]
    let spec = objectSchema([
      "replicas": ["type": "integer", "minimum": 0, "default": 1], "selector": openObjectSchema(),
      "template": openObjectSchema(), "strategy": openObjectSchema(),
      "workloadRef": openObjectSchema(), "paused": boolean, "minReadySeconds": integer,
      "revisionHistoryLimit": integer, "progressDeadlineSeconds": integer,
    ])
    return CustomKindDefinition(
      kind: "Rollout", shortNames: ["ro"], spec: spec, status: openObjectSchema(),
      extraFields: ["subresources": ["scale": scale], "additionalPrinterColumns": columns])
  }

  private static let columns: JSONValue = [
    printerColumn("Phase", ".status.phase"),
    ["name": "Available", "type": "integer", "jsonPath": ".status.availableReplicas"], ageColumn,
    printerColumn("Message", ".status.message"),
  ]

  /// The resources that users may access. They include the status subresource, because editors
  /// promote a Rollout by writing its status.
  static let resources: JSONValue = ["rollouts", "rollouts/status", "rollouts/scale"]

  static var rules: JSONValue {
    func watchRule(_ group: JSONValue, _ resource: JSONValue, and verbs: [JSONValue]) -> JSONValue {
      RBACManifests.rule(group, [resource], .array(["list", "watch"] + verbs))
    }
    return [
      RBACManifests.rule(
        "keelson.dev", resources, ["get", "list", "watch", "create", "update", "patch", "delete"]),
      watchRule("apps", "deployments", and: ["create", "patch"]),
      watchRule("apps", "replicasets", and: []), watchRule("", "services", and: ["patch"]),
      watchRule("batch", "jobs", and: ["create", "delete"]),
      RBACManifests.rule("", ["events"], ["create"]),
      [
        "apiGroups": [""], "resources": ["services/proxy"], "resourceNames": ["prometheus:9090"],
        "verbs": ["get"],
      ],
    ]
  }
}
