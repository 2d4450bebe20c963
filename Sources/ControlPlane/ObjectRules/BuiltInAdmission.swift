public import JSON
import Objects
import ReconcilerKit

/// The changes and rejections of Kubernetes' built-in admission plugins. The API server adds
/// service account token volumes and checks that the account exists.
public enum BuiltInAdmission {
  /// Admits a new pod: ServiceAccount, DefaultTolerationSeconds.
  static func admitNewPod(_ pod: inout JSONObject) -> Rejection? {
    pod.edit("spec") { spec in
      for field in ["serviceAccountName", "serviceAccount"]
      where (spec[field]?.string ?? "").isEmpty {
        spec[field] = "default"
      }
      addTolerations(to: &spec)
    }
    copyAppArmorAnnotations(of: &pod)
    return nil
  }

  /// Admits a new pod with the plugins that read other objects: LimitRanger, Priority,
  /// RuntimeClass.
  static func admitNewPodWithView(_ pod: inout JSONObject, _ view: ClusterView) -> Rejection? {
    LimitRanges.applyDefaults(&pod, in: view)
    return PodClasses.setPriority(&pod, in: view) ?? PodClasses.setRuntime(&pod, in: view)
  }

  /// Adds the finalizer that keeps a deleted namespace until the namespace controller has emptied
  /// it.
  static func admitNewNamespace(_ namespace: inout JSONObject) -> Rejection? {
    namespace.edit("spec") { spec in
      let finalizers = spec["finalizers"]?.array ?? []
      if !finalizers.contains("kubernetes") {
        spec["finalizers"] = .array(finalizers + ["kubernetes"])
      }
    }
    return nil
  }

  /// Taints a new node as not ready until it reports otherwise (TaintNodesByCondition).
  static func admitNewNode(_ node: inout JSONObject) -> Rejection? {
    node.edit("spec") { spec in
      let key = "node.kubernetes.io/not-ready"
      var taints = spec["taints"]?.array ?? []
      guard !taints.contains(where: { $0["key"]?.string == key && $0["effect"] == "NoSchedule" })
      else { return }
      taints.append(["key": .string(key), "effect": "NoSchedule"])
      spec["taints"] = .array(taints)
    }
    return nil
  }

  /// Admits a pod update: DefaultTolerationSeconds.
  public static func admitPodUpdate(_ pod: inout JSONObject) {
    Defaults.edit("spec", of: &pod, addTolerations)
  }

  private static let tolerated = ["not-ready", "unreachable"]

  /// By default, pods tolerate a not-ready or unreachable node for five minutes.
  @discardableResult
  private static func addTolerations(to spec: inout JSONObject) -> Bool {
    var tolerations = spec["tolerations"]?.array ?? []
    let count = tolerations.count
    for name in tolerated {
      let key = "node.kubernetes.io/\(name)"
      let isTolerated = tolerations.contains { toleration in
        let tolerated = toleration["key"]?.string ?? ""
        let effect = toleration["effect"]?.string ?? ""
        return (tolerated.isEmpty || tolerated == key)
          && (effect.isEmpty || effect == "NoExecute")
      }
      guard !isTolerated else { continue }
      tolerations.append([
        "key": .string(key), "operator": "Exists", "effect": "NoExecute",
        "tolerationSeconds": 300,
      ])
    }
    guard tolerations.count > count else { return false }
    spec["tolerations"] = .array(tolerations)
    return true
  }
}
