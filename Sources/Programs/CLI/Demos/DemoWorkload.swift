import JSON
import Objects

/// Describes pods whose one container runs a shell script.
struct DemoWorkload {
  /// The name of the created object, and the value of its pods' `app` label.
  let name: String
  var script = DemoWorkload.idleScript
  var cpuMillicores: Int64 = 1
  var container = JSONObject()
  var spec = JSONObject()

  /// A script that does nothing, and exits immediately when its pod is deleted.
  static let idleScript = "trap 'exit 0' TERM; while :; do sleep 3600 & wait $!; done"

  /// Mounts a volume, whose source has the same form as in a pod spec.
  mutating func mountVolume(_ sourceKind: String, _ source: JSONValue, at path: String) {
    spec["volumes"] = [["name": "files", sourceKind: source]]
    container["volumeMounts"] = [["name": "files", "mountPath": .string(path)]]
  }
}

extension DemoSession {
  var image: String { nodes.runContainers ? DemoNodes.image : "none" }

  func deploy(_ workload: DemoWorkload, replicas: Int64) async throws {
    let spec: JSONValue = [
      "replicas": .number(replicas), "selector": ["matchLabels": ["app": .string(workload.name)]],
      "template": podTemplate(of: workload),
    ]
    try await create(.deployment, workload.name, ["spec": spec])
  }

  func createPod(_ workload: DemoWorkload) async throws {
    try await create(.pod, workload.name, podTemplate(of: workload, restartPolicy: "Never"))
  }

  /// Returns the kubectl arguments that would create the workload as a Deployment.
  func kubectlArguments(toDeploy workload: DemoWorkload, replicas: Int) -> String {
    "create deployment \(workload.name) --replicas=\(replicas) \(imageAndScriptArguments(of: workload))"
  }

  /// Returns kubectl's arguments for the image and the script, with the idle loop shown as `sleep`.
  func imageAndScriptArguments(of workload: DemoWorkload) -> String {
    guard workload.script.hasSuffix(DemoWorkload.idleScript) else {
      return "--image=\(image) -- sh -c '\(workload.script)'"
    }
    let start = workload.script.dropLast(DemoWorkload.idleScript.count)
    return "--image=\(image) -- " + (start.isEmpty ? "sleep 3600" : "sh -c '\(start)sleep 3600'")
  }

  func podTemplate(of workload: DemoWorkload, restartPolicy: JSONValue = "Always") -> JSONValue {
    var container = workload.container
    container["name"] = "main"
    container["image"] = .string(image)
    container["imagePullPolicy"] = "Never"
    container["command"] = ["sh", "-c", .string(workload.script)]
    container.editMember("resources") {
      $0["requests"] = ["cpu": .string("\(workload.cpuMillicores)m"), "memory": "4Mi"]
    }
    var spec = workload.spec
    spec["containers"] = [.object(container)]
    spec["restartPolicy"] = restartPolicy
    spec["affinity"] = nodes.affinity
    spec["priorityClassName"] = .string(namespace)
    spec["automountServiceAccountToken"] = false
    spec["terminationGracePeriodSeconds"] = 1
    return ["metadata": ["labels": ["app": .string(workload.name)]], "spec": .object(spec)]
  }
}
