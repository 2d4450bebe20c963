public import Base

/// A pod in which at least one container runs, with the names that label its metrics.
public struct RunningPod: Sendable {
  public let name: PodIdentity
  public let containers: [RunningContainer]
  public let images: [String: String]
  public let hasOwnNetwork: Bool
  /// The host paths of the pod's claims, by claim name.
  public let claimPaths: [String: String]
  /// The last measurement of each claim that is an NFS or CSI volume.
  let claimStats: [String: VolumeStats]
  /// The name of each volume's claim, by volume name.
  let claimVolumes: [String: String]
  let startTime: WallTime?
}

extension RunningPod {
  /// Returns a problem for each claim that is full. `measure` reads a local volume's path.
  public func fullClaimProblems(measure: (String) -> VolumeStats?) -> [OperationalProblem] {
    Set(claimVolumes.values).sorted().compactMap { claim in
      (claimStats[claim] ?? claimPaths[claim].flatMap(measure))?.shortage.map {
        OperationalProblem(
          .volumeFull,
          subject: OperationalProblem.objectSubject(
            "persistentvolumeclaim", namespace: name.namespace, name: claim),
          "the volume of persistentvolumeclaim/\(claim) in namespace \(name.namespace) is full: \($0)",
          fix: "delete files from it, or raise spec.resources.requests.storage of the PVC")
      }
    }
  }
}

extension AgentCore {
  /// The running pods, sorted by UID.
  public var runningPods: [RunningPod] {
    let running = Dictionary(grouping: runningContainers, by: \.pod)
    return podUIDs.compactMap { uid in
      guard let containers = running[uid], let pod = pods[uid]?.pod else { return nil }
      return RunningPod(
        name: pod.apiName, containers: containers, images: pod.traits.mapValues(\.image),
        hasOwnNetwork: pods[uid]?.desiredState?.sandbox?.network != nil,
        claimPaths: pod.ociConfiguration?.volumes.claimPaths ?? [:],
        claimStats: (pod.ociConfiguration?.volumes.claimTargets ?? [:]).compactMapValues {
          pods[uid]?.prerequisites.mounts[$0]?.state.stats
        }, claimVolumes: pod.ociConfiguration?.volumes.claimNames ?? [:],
        startTime: pods[uid]?.desiredState?.admittedAt)
    }
  }

  /// Whether each of the pod's regular containers has been started at least once.
  public func haveAllContainersStarted(_ uid: String) -> Bool {
    guard let observedState = pods[uid]?.observedState, let containers = pods[uid]?.pod?.containers
    else { return false }
    return containers.allSatisfy { observedState[$0.name] != nil }
  }
}
