import Base

/// Reconciles the node's static pods with their manifests.
extension AgentCore {
  /// Handles the manifests, which are read after a change and periodically. Failed static pods are
  /// retried at that time, because no controller would replace them.
  mutating func handle(staticPods manifests: [StaticPod], _ context: inout StepContext) {
    staticPods = manifests
    for uid in podUIDs where StaticPod.isStatic(uid) {
      let hasFailed = pods[uid]?.desiredState?.failure != nil && shutdown == nil
      guard !hasFailed, let pod = manifests.first(where: { $0.uid == uid }) else {
        deletePod(uid, &context)
        continue
      }
      if pods[uid]?.latestSpec == .unknown {
        updatePod(uid, revision: 0, value: pod.value, &context)
      }
    }
  }

  /// Starts new static pods, each only after its previous version is removed, because it may need
  /// the same ports and files.
  mutating func startStaticPods(_ context: inout StepContext) {
    for pod in staticPods where pods[pod.uid] == nil {
      guard !pods.keys.contains(where: { StaticPod.haveSamePodName($0, pod.uid) }) else { continue }
      updatePod(pod.uid, revision: 0, value: pod.value, &context)
    }
  }
}
