import ControllerRuntimeCore
import JSON
import KubeClientCore
import Objects
import ReconcilerKit

/// Finds the Services of a rollout, and the rollouts of a Service.
extension RolloutAndDeployment {
  static func isInProgress(_ rollout: StoredObject) -> Bool {
    rollout.json["status"].flatMap(RolloutProgress.init(status:))?.attempt != nil
  }

  static func replicaSets(ofDeployment name: String, in namespace: String, _ cache: ControllerCache)
    -> [StoredObject]
  {
    guard let deployment = cache.view[ObjectKey(.deployment, namespace: namespace, name: name)]
    else { return [] }
    return cache.view.dependents(of: deployment.meta.uid).filter {
      $0.objectKey?.kind == .replicaSet
    }
  }

  static func services(selecting workloads: [StoredObject], in cache: ControllerCache)
    -> [StoredObject]
  {
    var seen: Set<StoreKey> = []
    return workloads.flatMap { workload in
      let labels = AnyKind.Workload(workload).spec.template.metadata.labels.dictionary
      return cache.view.objects(.service, in: workload.meta.namespace, selecting: labels)
    }.filter { seen.insert($0.key).inserted }
  }

  static func deploymentNames(selectedBy service: StoredObject, in cache: ControllerCache)
    -> [String]
  {
    // The selector can be matched against the ReplicaSets, because a Deployment gives each
    // ReplicaSet the labels of its pods.
    let sets = cache.view.objects(
      .replicaSet, in: service.meta.namespace, matching: service.selector)
    return Set(sets.compactMap(\.meta.controller?.name)).sorted()
  }
}
