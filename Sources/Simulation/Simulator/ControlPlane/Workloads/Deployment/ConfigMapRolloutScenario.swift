import Base
import JSON
import Objects
import ReconcilerKit
import Reconcilers

/// A Deployment rolls out changes to its ConfigMap. Then an unschedulable template is applied
/// together with another change, and both are reverted.
struct ConfigMapRolloutScenario: WorkloadScenario {
  static let name = "configuration"
  static let plantedBugs: [PlantedBug] = []
  private static let web = ObjectKey.inDefault(.deployment, "web")
  private static let configMapKey = ObjectKey.inDefault(.configMap, "paint")

  let reconcilers: [any Reconciler] = [
    DeploymentReconciler(kinds: [.configMap]), ReplicaSetReconciler(),
  ]
  let checkers: [any HistoryChecker] = [CanaryChecker()]
  let milestones = [
    RequiredEvent("a rollout is reverted") { $0.createdEvent?.reason == "RolloutReverted" }
  ]
  let actions: [UserAction]

  init(random: inout PRNG, plan: inout ControlPlaneFaultPlan) {
    func setColor(_ colour: String) -> UserAction {
      .edit(Self.configMapKey, as: CoreV1.ConfigMap.self) { $0.data["colour"] = colour }
    }
    actions = [
      .create(Self.configMapKey, ["data": ["colour": "red"]]),
      .create(Self.web, Self.makeDeployment(surge: Int64(random.randomBelow(3)))),
      .sleep(for: .seconds(random.randomBelow(4))), setColor("green"),
      .sleep(for: .seconds(random.randomBelow(6))), setColor("blue"), .deleteAnyPod(),
      .wait(until: "all pods are blue") { Self.differences(in: $0).isEmpty },
      // Enable reverting only now, because faults could make healthy rollouts miss their deadline.
      .edit(Self.web, as: AppsV1.Deployment.self) {
        $0.metadata.annotations["keelson.dev/revert-on-failure"] = "true"
      },
      .wait(until: "a revert has a goal") { view in
        view.objects(.replicaSet).contains {
          $0.meta.annotations["keelson.dev/last-complete"] != nil
        }
      },
      .edit(Self.web, as: AppsV1.Deployment.self) {
        $0.spec.paused = true
        $0.spec.template.spec.nodeSelector = StringMap(["no": "node"])
      }, setColor("black"), .edit(Self.web, as: AppsV1.Deployment.self) { $0.spec.paused = false },
    ]
  }

  private static func makeDeployment(surge: Int64) -> JSONValue {
    var template = template(app: "web")
    template.spec.volumes = [.init(value: ["name": "v", "configMap": ["name": "paint"]])]
    let annotations: JSONValue = [
      "keelson.dev/rollout-on-change": "true", "keelson.dev/canary-seconds": "4",
    ]
    return [
      "metadata": ["annotations": annotations],
      "spec": [
        "replicas": 3, "selector": ["matchLabels": ["app": "web"]], "template": template.value,
        "progressDeadlineSeconds": 8, "revisionHistoryLimit": 1,
        "strategy": ["rollingUpdate": ["maxSurge": .number(surge), "maxUnavailable": 1]],
      ],
    ]
  }

  func endStateDifferences(in cluster: SimulatedControlPlane) -> [String] {
    Self.differences(in: cluster.view)
  }

  private static func differences(in view: ClusterView) -> [String] {
    guard let deployment = view[web] else { return ["web is missing"] }
    let status = AppsV1.Deployment(deployment).status
    let isComplete =
      status.observedGeneration == deployment.meta.generation
      && [status.replicas, status.updatedReplicas, status.availableReplicas] == [3, 3, 3]
    let colours = view.objects(.pod).map { pod in
      pod.isAvailable ? view.configMap(of: pod)?.data["colour"] ?? "?" : "not ready"
    }
    return EndStateDescription.differences(expected: ["blue", "blue", "blue"], found: colours)
      + (isComplete ? [] : ["the rollout is not complete"])
  }
}
