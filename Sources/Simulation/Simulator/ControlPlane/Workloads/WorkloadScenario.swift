import Base
import Objects
import ReconcilerKit

/// A scenario for one controller in the `workloads` simulation. Each is listed in
/// `WorkloadSimulation.scenarios`.
///
/// `reconcilers` lists only those under test. The scheduler, the pod, node, namespace and garbage
/// collection reconcilers, and the `default` namespace are added automatically.
protocol WorkloadScenario: ClusterScenario {
  /// The name used with `--story`.
  static var name: String { get }
  static var plantedBugs: [PlantedBug] { get }

  /// Generates the scenario. The plan lists the nodes, and a long scenario extends the plan's
  /// timeouts.
  init(random: inout PRNG, plan: inout ControlPlaneFaultPlan)
}

extension WorkloadScenario {
  /// Returns a pod template with the label `app`. Its pods are evicted from a lost node after four
  /// seconds. With `runMilliseconds`, the container exits with `exitCode` after that time.
  static func template(
    app: String, image: String = "app:v1", restartPolicy: String = "Always",
    runMilliseconds: Int? = nil, exitCode: Int = 0
  ) -> CoreV1.PodTemplateSpec {
    var template = CoreV1.PodTemplateSpec { $0.metadata.labels["app"] = app }
    if let runMilliseconds {
      template.metadata.annotations["keelson.dev/hollow-run-time"] = "\(runMilliseconds)ms"
      template.metadata.annotations["keelson.dev/hollow-exit-code"] = "\(exitCode)"
    }
    template.spec = UserWorkload.podSpec(image: image)
    template.spec.restartPolicy = restartPolicy
    return template
  }
}
