import Base
import JSON
import ReconcilerKit

/// A story about one controller, for the scenario `workloads`. It is a row of
/// `WorkloadSimulation.stories`.
///
/// Its `reconcilers` are only those that it is about. The scheduler and the reconcilers of pods,
/// nodes, namespaces and garbage are added, and the namespace `default` comes by itself.
protocol WorkloadScenario: ClusterScenario {
  /// Names it for `--story`.
  static var name: String { get }
  /// The mistakes that this story must find.
  static var plantedBugs: [PlantedBug] { get }

  /// Draws the story. The plan names the nodes; a story that takes long extends its times.
  init(random: inout PRNG, plan: inout ControlPlan)
}

extension WorkloadScenario {
  /// Makes a pod template with the label `app`. Its pods leave a lost node after four seconds.
  /// With `runMilliseconds` their container ends after that time, with `exitCode`.
  static func template(
    app: String, image: String = "app:v1", restartPolicy: String = "Always",
    runMilliseconds: Int? = nil, exitCode: Int = 0
  ) -> JSONValue {
    var metadata = JSONObject()
    metadata["labels"] = ["app": .string(app)]
    if let runMilliseconds {
      metadata["annotations"] = [
        "keelson.dev/hollow-run-time": .string("\(runMilliseconds)ms"),
        "keelson.dev/hollow-exit-code": .string("\(exitCode)"),
      ]
    }
    var spec = UserWorkload.podSpec(image: image).object ?? JSONObject()
    spec["restartPolicy"] = .string(restartPolicy)
    return ["metadata": .object(metadata), "spec": .object(spec)]
  }
}
