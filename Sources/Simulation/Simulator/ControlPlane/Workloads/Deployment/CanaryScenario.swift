import Base
import DeliveryCore
import JSON
import NetworkModel
import Objects
import ReconcilerKit
import Reconcilers
import Schemas

/// A Deployment with a canary strategy gets a new image, and then two more in quick succession.
struct CanaryScenario: WorkloadScenario {
  static let name = "canary"
  static let plantedBugs: [PlantedBug] = [.podsBeforeWeights]
  private static let web = ObjectKey.inDefault(.deployment, "web")
  private static let service = ObjectKey.inDefault(.service, "web")
  private static let rollouts = Kind(
    customGroup: "keelson.dev", plural: "rollouts", isNamespaced: true)

  let reconcilers: [any Reconciler] = [
    // The controller cannot set weights on a new Service before its watch reports the Service.
    SimulatedController(RolloutController(), name: "rollouts", initialObjects: [service]),
    CRDReconciler(), DeploymentReconciler(kinds: [.configMap]), ReplicaSetReconciler(),
  ]
  let checkers: [any HistoryChecker] = [TrafficWeightChecker(service: service)]
  let milestones = [
    RequiredEvent("a Service has weights") {
      $0.new?.meta.annotations[TrafficWeights.annotation] != nil
    }
  ]
  let actions: [UserAction]

  init(random: inout PRNG, plan: inout ControlPlaneFaultPlan) {
    func setImage(_ image: String) -> UserAction {
      .edit(Self.web, as: AppsV1.Deployment.self) {
        $0.spec.template = Self.template(app: "web", image: image)
      }
    }
    func awaitStable(_ image: String) -> UserAction {
      .wait(until: "\(image) is stable") { Self.differences(in: $0, image: image).isEmpty }
    }
    let system = ReplicaOverride.switchNamespace
    actions = [
      .create(ObjectKey(.namespace, name: system)),
      .create(ObjectKey(.configMap, namespace: system, name: ReplicaOverride.switchName)),
      .create(ObjectKey(.customResourceDefinition, name: "rollouts.keelson.dev"), Self.definition),
      .wait(until: "Rollouts are served") {
        $0.types.storedKind(apiVersion: "keelson.dev/v1", name: "Rollout") != nil
      }, .create(Self.service, ["spec": ["clusterIP": "None", "selector": ["app": "web"]]]),
      .create(Self.web, Self.deployment), awaitStable("app:v1"), setImage("app:v2"),
      .sleep(for: .seconds(random.randomBelow(3))), .deleteAnyPod(), awaitStable("app:v2"),
      setImage("app:v3"), .sleep(for: .seconds(random.randomBelow(4))), setImage("app:v4"),
    ]
  }

  private static let definition: JSONValue = [
    "spec": [
      "group": "keelson.dev", "scope": "Namespaced",
      "names": ["kind": "Rollout", "plural": "rollouts"],
      "versions": [
        [
          "name": "v1", "served": true, "storage": true, "subresources": ["status": [:]],
          "schema": [
            "openAPIV3Schema": ["type": "object", "x-kubernetes-preserve-unknown-fields": true]
          ],
        ]
      ],
    ]
  ]

  private static var deployment: JSONValue {
    let strategy =
      "canary: {steps: [{setWeight: 25}, {pause: {duration: 2s}}], scaleDownDelaySeconds: 1}"
    return [
      "metadata": ["annotations": [ReplicaOverride.strategyAnnotation: .string(strategy)]],
      "spec": [
        "replicas": 2, "selector": ["matchLabels": ["app": "web"]],
        "template": template(app: "web").value,
      ],
    ]
  }

  func endStateDifferences(in cluster: SimulatedControlPlane) -> [String] {
    Self.differences(in: cluster.view, image: "app:v4")
  }

  private static func differences(in view: ClusterView, image: String) -> [String] {
    let images = view.objects(.pod).map {
      $0.isAvailable ? CoreV1.Pod($0).spec.containers[0].image : "not ready"
    }
    let phase = view.objects(rollouts).first?.json["status"]?["phase"]?.string ?? "missing"
    let hasWeights = view[service]?.meta.annotations[TrafficWeights.annotation] != nil
    return EndStateDescription.differences(expected: [image, image], found: images)
      + (phase == "Healthy" ? [] : ["the Rollout is \(phase)"])
      + (hasWeights ? ["the Service still has weights"] : [])
  }
}
