public import JSON
import Objects
import ReconcilerKit

/// The changes and rejections of Kubernetes' built-in admission plugins. The API server adds
/// service account token volumes and checks that the account exists.
public enum BuiltInAdmission {
  /// Applies the admission plugins ServiceAccount and DefaultTolerationSeconds to a new pod.
  static func admitNewPod(_ pod: inout CoreV1.Pod) {
    if pod.spec.serviceAccountName.isEmpty { pod.spec.serviceAccountName = "default" }
    if pod.spec.serviceAccount.isEmpty { pod.spec.serviceAccount = "default" }
    addTolerations(to: &pod)
    copyAppArmorAnnotations(of: &pod)
  }

  /// Admits a new pod with the plugins that read other objects: LimitRanger, Priority,
  /// RuntimeClass.
  static func admitNewPodWithView(_ pod: inout CoreV1.Pod, _ view: ClusterView) -> WriteRejection? {
    LimitRangeAdmission.applyDefaults(&pod, in: view)
    return PriorityAndRuntimeClassAdmission.setPriority(&pod, in: view)
      ?? PriorityAndRuntimeClassAdmission.applyRuntimeClass(&pod, in: view)
  }

  /// Adds the finalizer that keeps a deleted namespace until the namespace controller has emptied
  /// it.
  static func admitNewNamespace(_ namespace: inout CoreV1.Namespace) {
    if !namespace.spec.finalizers.contains("kubernetes") {
      namespace.spec.finalizers.append("kubernetes")
    }
  }

  /// Taints a new node as not ready until it reports otherwise (TaintNodesByCondition).
  static func admitNewNode(_ node: inout CoreV1.Node) {
    let key = "node.kubernetes.io/not-ready"
    if !node.spec.taints.contains(where: { $0.key == key && $0.effect == "NoSchedule" }) {
      node.spec.taints.append(CoreV1.Taint { ($0.key, $0.effect) = (key, "NoSchedule") })
    }
  }

  /// Applies the admission plugin DefaultTolerationSeconds to a pod update.
  public static func admitPodUpdate(_ pod: inout JSONObject) {
    addTolerations(to: &pod[as: CoreV1.Pod.self])
  }

  /// By default, pods tolerate a not-ready or unreachable node for five minutes.
  private static func addTolerations(to pod: inout CoreV1.Pod) {
    for key in ["node.kubernetes.io/not-ready", "node.kubernetes.io/unreachable"] {
      let isTolerated = pod.spec.tolerations.contains {
        ["", key].contains($0.key) && ["", "NoExecute"].contains($0.effect)
      }
      guard !isTolerated else { continue }
      pod.spec.tolerations.append(
        CoreV1.Toleration {
          ($0.key, $0.operator, $0.effect, $0.tolerationSeconds) = (key, "Exists", "NoExecute", 300)
        })
    }
  }
}
