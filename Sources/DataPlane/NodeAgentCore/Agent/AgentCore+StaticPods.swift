import Base

/// Makes the node's static pods agree with their manifests.
extension AgentCore {
  /// The manifests were read, after a change or because some time has passed. A pod that the node
  /// has given up gets another try then, since no controller would replace it.
  mutating func take(staticPods read: [StaticPod], _ turn: inout Turn) {
    staticPods = read
    for uid in podUIDs where StaticPod.isStatic(uid) {
      let isGivenUp = pods[uid]?.orders?.failure != nil && shutdown == nil
      guard !isGivenUp, let pod = read.first(where: { $0.uid == uid }) else {
        release(uid, &turn)
        continue
      }
      if pods[uid]?.newest == .unknown { desire(uid, revision: 0, value: pod.value, &turn) }
    }
  }

  /// A pod begins once its earlier version is gone, whose ports and files it may need.
  mutating func beginStaticPods(_ turn: inout Turn) {
    for pod in staticPods where pods[pod.uid] == nil {
      guard !pods.keys.contains(where: { StaticPod.haveOneName($0, pod.uid) }) else { continue }
      desire(pod.uid, revision: 0, value: pod.value, &turn)
    }
  }
}
