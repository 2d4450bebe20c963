import Base
import JSON
import Objects
import ReconcilerKit

/// The pods that a Job makes.
extension JobSpec {
  /// A generated name has 63 characters at most, of which five are drawn.
  private static let prefixBytesMax = 58

  private static let indexVariable: JSONValue = [
    "name": "JOB_COMPLETION_INDEX",
    "valueFrom": ["fieldRef": ["fieldPath": .string("metadata.labels['\(JobPod.indexKey)']")]],
  ]

  func pod(of job: StoredObject, random: inout PRNG) -> JSONObject {
    let name = ObjectNames.generated("\(job.meta.name)-", &random)
    return JobTracking.setting(true, in: template.pod(named: name, of: job))
  }

  /// Returns a pod that finds its index in its name, hostname, labels and environment.
  func pod(
    of job: StoredObject, index: Int64, after attempts: JobPod.Attempts, random: inout PRNG
  ) -> JSONObject {
    let labels = [JobPod.indexKey: String(index)]
    var annotations = labels
    if backoffLimitPerIndex != nil {
      annotations[JobPod.Attempts.countedKey] = String(attempts.counted)
      if attempts.ignored > 0 { annotations[JobPod.Attempts.ignoredKey] = String(attempts.ignored) }
    }
    let suffix = "-\(index)-"
    let prefix = String(job.meta.name.prefix(Self.prefixBytesMax - suffix.count)) + suffix
    var pod = template.pod(
      named: ObjectNames.generated(prefix, &random), of: job, generateName: prefix, labels: labels,
      annotations: annotations)
    pod.edit("spec") { spec in
      spec["hostname"] = .string("\(job.meta.name)-\(index)")
      for list in ["initContainers", "containers"] {
        spec[list] = spec[list]?.array.map { .array($0.map(Self.withIndexVariable)) }
      }
    }
    return JobTracking.setting(true, in: pod)
  }

  private static func withIndexVariable(_ container: JSONValue) -> JSONValue {
    let variables = container["env"]?.array ?? []
    guard var object = container.object,
      !variables.contains(where: { $0["name"] == indexVariable["name"] })
    else { return container }
    object["env"] = .array(variables + [indexVariable])
    return .object(object)
  }
}
