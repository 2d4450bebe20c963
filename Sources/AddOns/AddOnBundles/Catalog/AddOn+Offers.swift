import JSON
import KubeClientCore
import MesosCore

extension AddOn {
  static let offers = AddOn(
    name: "offers", version: 1, summary: "Mesos-compatible scheduler API with resource offers",
    settings: [
      .address,
      AddOnSetting(
        name: "image", defaultValue: "busybox",
        help: "container image for tasks that specify no image",
        format: .init(description: "an image name") { !$0.contains(where: \.isWhitespace) }),
    ],
    preferredPort: 5050
  ) { OffersBundle(context: $0).bundle }
}

private struct OffersBundle {
  let context: AddOnContext

  private let systemNamespace = OffersObjectNames.ownNamespace
  private let taskNamespace = OffersObjectNames.taskNamespace
  private let podRule = RBACManifests.rule("", ["pods"], ["create", "delete"])

  var bundle: AddOnBundle {
    let server = AddOnServerManifests(addOn: "offers", context: context)
    let namespaces = [systemNamespace, taskNamespace].map {
      APIObjectReference("v1", "Namespace", name: $0).makeObject()
    }
    let account = RBACManifests.serviceAccountWithRole("framework", in: taskNamespace, [podRule])
    return AddOnBundle(
      objects: namespaces + priorityClasses + server.objects + rbacObjects + account,
      process: AddOnProcess(
        arguments: ["offers", "--image=\(context["image"])"] + server.arguments,
        healthURL: server.url + "/health"), serverNames: server.serverNames,
      hints: [
        "The master:   \(server.url)", "Its CA:       \(server.caFile)",
        "Get a token:  kubectl -n \(taskNamespace) create token framework --duration=720h",
        "Example:      keelson help offers",
      ])
  }

  /// The PriorityClasses. A pod that reserves capacity for an offer has the default priority. A
  /// task's pod has a higher one, so that no other pod gets that capacity when the reserving pod is
  /// deleted. Neither class preempts pods.
  private var priorityClasses: [JSONValue] {
    [
      (OffersObjectNames.offerPriorityClass, 0),
      (OffersObjectNames.taskPriorityClass, 1_000_000_000),
    ].map {
      APIObjectReference("scheduling.k8s.io/v1", "PriorityClass", name: $0)
        .makeObject(["value": .integer($1), "preemptionPolicy": "Never"])
    }
  }

  private var rbacObjects: [JSONValue] {
    let readRule = RBACManifests.rule("", ["namespaces", "nodes", "pods"], ["list", "watch"])
    let configMapRule = RBACManifests.rule(
      "", ["configmaps"], ["list", "watch", "create", "patch", "delete"])
    return RBACManifests.roleAndBinding(of: "offers", [readRule])
      + RBACManifests.roleAndBinding(of: "offers", in: systemNamespace, [podRule, configMapRule])
      + RBACManifests.roleAndBinding(of: "offers", in: taskNamespace, [podRule])
  }
}
