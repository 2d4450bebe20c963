import Base
import JSON
import Objects
import ReconcilerKit

extension JobSpec {
  /// A generated name has at most 63 characters, of which five are random.
  private static let prefixBytesMax = 58

  private static let indexVariable = CoreV1.EnvVar {
    $0.name = "JOB_COMPLETION_INDEX"
    $0.valueFrom = .init {
      $0.fieldRef = .init { $0.fieldPath = "metadata.labels['\(JobPod.indexKey)']" }
    }
  }

  func makePod(of job: StoredObject, random: inout PRNG) -> CoreV1.Pod {
    let name = ObjectNameGenerator.generateName("\(job.meta.name)-", &random)
    return JobTrackingFinalizer.settingTrackingFinalizer(
      true, in: template.makePod(named: name, of: job))
  }

  /// Returns a pod that has its index in its name, hostname, labels and environment.
  func makePod(
    of job: StoredObject, index: Int64, after attempts: JobPod.IndexFailureCounts,
    random: inout PRNG
  ) -> CoreV1.Pod {
    let labels = [JobPod.indexKey: String(index)]
    var annotations = labels
    if backoffLimitPerIndex != nil {
      annotations[JobPod.IndexFailureCounts.countedKey] = String(attempts.counted)
      if attempts.ignored > 0 {
        annotations[JobPod.IndexFailureCounts.ignoredKey] = String(attempts.ignored)
      }
    }
    let suffix = "-\(index)-"
    let prefix = String(job.meta.name.prefix(Self.prefixBytesMax - suffix.count)) + suffix
    var pod = template.makePod(
      named: ObjectNameGenerator.generateName(prefix, &random), of: job, generateName: prefix,
      labels: labels, annotations: annotations)
    pod.spec.hostname = "\(job.meta.name)-\(index)"
    pod.spec.initContainers = pod.spec.initContainers.map(Self.withIndexVariable)
    pod.spec.containers = pod.spec.containers.map(Self.withIndexVariable)
    return JobTrackingFinalizer.settingTrackingFinalizer(true, in: pod)
  }

  private static func withIndexVariable(_ container: CoreV1.Container) -> CoreV1.Container {
    var container = container
    if !container.env.contains(where: { $0.name == indexVariable.name }) {
      container.env.append(indexVariable)
    }
    return container
  }
}
