import JSON
import Objects
import ReconcilerKit

/// Lets a running pod, its desired pod and its report share the storage of their identical parts,
/// with each other and with other pods. No value changes.
///
/// `SubtreeInterner` shares objects that many pods have in common. This also covers arrays, and
/// parts that occur only twice, such as a pod's spec and its container statuses.
struct PodStorageSharing: Sendable {
  /// The last value of each type. Pods that start together have similar specs and equal times.
  private var lastPod = JSONObject()
  private var lastDesiredPod = JSONObject()
  private var lastReport = JSONObject()

  static func applies(to key: StoreKey) -> Bool {
    switch key {
    case .object(let key): key.kind == .pod
    case .desiredPod, .actualPod: true
    default: false
    }
  }

  /// Shares the parts of a newly decoded value. Pods and reports in other phases than Running are
  /// skipped, because most are soon replaced.
  mutating func apply(to json: inout JSONObject, at key: StoreKey, in view: ClusterView) {
    switch key {
    case .object(let key) where key.kind == .pod && Self.isRunning(json):
      let model = similarPod(to: CoreV1.Pod(json), in: view)
      json.shareStorage(with: model)
      lastPod = json
    case .desiredPod(_, let uid):
      json.shareStorage(with: Self.runningPod(uid: uid, in: view) ?? lastDesiredPod)
      lastDesiredPod = json
    case .actualPod(_, let uid) where Self.isRunning(json):
      json.shareStorage(with: Self.runningPod(uid: uid, in: view) ?? lastReport)
      lastReport = json
    default: break
    }
  }

  private static func isRunning(_ json: JSONObject) -> Bool {
    json["status"]?["phase"] == "Running"
  }

  private static func runningPod(uid: String, in view: ClusterView) -> JSONObject? {
    guard let pod = view.object(uid: uid), pod.pod?.phase == .running else { return nil }
    return pod.json
  }

  /// Returns the cached metadata, spec and status that are most likely to equal those of the pod.
  private func similarPod(to pod: CoreV1.Pod, in view: ClusterView) -> JSONObject {
    var model = lastPod
    if let owner = pod.metadata.ownerReferences.first,
      let replica = view.dependents(of: owner.uid).last, replica.pod != nil
    {
      for name in ["metadata", "spec"] { model[name] = replica.json[name] }
    }
    let (node, uid) = (pod.spec.nodeName, pod.metadata.uid)
    if let desired = view[.desiredPod(node: node, uid: uid)] {
      model["spec"] = desired.json["spec"]
    }
    if let report = view[.actualPod(node: node, uid: uid)] {
      model["status"] = report.json["status"]
    }
    return model
  }
}
