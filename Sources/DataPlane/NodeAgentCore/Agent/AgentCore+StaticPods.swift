import Base

/// Makes the node's static pods agree with their manifests.
extension AgentCore {
  /// The manifests were read, after a change or because some time has passed. A pod that the node
  /// has given up gets another try then, since no controller would replace it.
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

  /// A pod begins once its earlier version is gone, whose ports and files it may need.
  mutating func startStaticPods(_ context: inout StepContext) {
    for pod in staticPods where pods[pod.uid] == nil {
      guard !pods.keys.contains(where: { StaticPod.haveSameName($0, pod.uid) }) else { continue }
      updatePod(pod.uid, revision: 0, value: pod.value, &context)
    }
  }
}
