import Base
import JSON
import Objects

/// The parts of a status that an undo needs. A version is recorded when they change, but it does
/// not count as a change, and `keelson history` does not list it.
struct RecordedStatus: Hashable {
  /// The number of ready pods. Unless all are ready, it is rounded down to a power of two, so that
  /// a large rollout makes few records.
  private(set) var readyCount: Int64 = 0
  /// Whether the workload's controller has seen this version.
  private(set) var isCurrent = true
  private(set) var isRolledOut = false
  /// The revisions of a StatefulSet, or the phase and the conditions of a custom resource.
  private var values: Set<JSONValue> = []

  init(of object: JSONObject, in collection: Bytes) {
    let status = object["status"]?.object ?? JSONObject()
    if WorkloadStatus.collections.contains(collection) {
      let pods = WorkloadStatus(object)
      readyCount =
        pods.ready >= pods.desired ? pods.desired : 1 << (63 - pods.ready.leadingZeroBitCount)
      (isCurrent, isRolledOut) = (pods.isCurrent, pods.isRolledOut)
      values = [[status["currentRevision"] ?? .null, status["updateRevision"] ?? .null]]
    } else if collection.contains(".") {
      // Counters and times are excluded, because they would create a record for every heartbeat of
      // an operator.
      for member in status.members
      where member.value == true
        || member.value.string.map({ WallTime(rfc3339: $0) == nil }) == true
      {
        values.insert([.string(member.name), member.value])
      }
      for condition in status["conditions"]?.array ?? [] {
        values.insert([condition["type"] ?? .null, condition["status"] ?? .null])
      }
    }
  }
}

/// The pod counts of a workload, or of a single pod.
struct WorkloadStatus {
  static let collections: Set<Bytes> = ["daemonsets", "deployments", "pods", "statefulsets"]

  let desired: Int64
  let ready: Int64
  /// Whether the status is that of the current generation.
  let isCurrent: Bool
  /// Whether no pod has an earlier template.
  let isRolledOut: Bool

  init(_ object: JSONObject) {
    func count(_ name: String) -> Int64 { max(0, object["status"]?[name]?.int64 ?? 0) }
    switch object["kind"]?.string {
    case "Pod":
      let status = CoreV1.Pod(object).status
      desired = status.phase == "Succeeded" ? 0 : 1
      ready = status.conditions.isTrue("Ready") ? 1 : 0
      (isCurrent, isRolledOut) = (true, true)
      return
    case "DaemonSet":
      (desired, ready) = (count("desiredNumberScheduled"), count("numberReady"))
      isRolledOut = count("updatedNumberScheduled") == count("currentNumberScheduled")
    default:
      (desired, ready) = (max(0, object["spec"]?["replicas"]?.int64 ?? 1), count("readyReplicas"))
      isRolledOut = count("updatedReplicas") == count("replicas")
    }
    isCurrent = count("observedGeneration") >= AnyKind.Object(object).metadata.generation
  }
}
