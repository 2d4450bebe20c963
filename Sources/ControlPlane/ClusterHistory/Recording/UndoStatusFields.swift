import Base
import JSON
import Objects

/// The parts of a status that an undo needs. When they change, a version of the object is recorded,
/// but `keelson history` does not list it as a change.
struct UndoStatusFields: Hashable {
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
    let workload = AnyKind.Workload(object)
    switch AnyKind.Object(object).kind {
    case "Pod":
      let status = CoreV1.Pod(object).status
      desired = status.phase == "Succeeded" ? 0 : 1
      ready = status.conditions.isTrue("Ready") ? 1 : 0
      (isCurrent, isRolledOut) = (true, true)
      return
    case "DaemonSet":
      let status = AppsV1.DaemonSet(object).status
      (desired, ready) = (max(0, status.desiredNumberScheduled), max(0, status.numberReady))
      isRolledOut = max(0, status.updatedNumberScheduled) == max(0, status.currentNumberScheduled)
    default:
      // A StatefulSet has the same counts.
      let status = AppsV1.Deployment(object).status
      (desired, ready) = (max(0, workload.spec.replicas ?? 1), max(0, status.readyReplicas))
      isRolledOut = max(0, status.updatedReplicas) == max(0, status.replicas)
    }
    isCurrent = max(0, workload.status.observedGeneration) >= workload.metadata.generation
  }
}
