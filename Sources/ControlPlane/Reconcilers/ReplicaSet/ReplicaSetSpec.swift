import JSON
import Objects

/// The spec of a ReplicaSet or a ReplicationController, parsed once per plan.
struct ReplicaSetSpec {
  let replicas: Int64
  let minReadySeconds: Int64
  let selector: LabelSelector
  let template: CoreV1.PodTemplateSpec

  init?(_ set: StoredObject) {
    guard let selector = LabelSelector(ofWorkload: set) else { return nil }
    let spec = AppsV1.ReplicaSet(set).spec
    self.selector = selector
    template = PinnedConfigCopies.substitutingPinnedCopies(spec.template)
    replicas = spec.replicas?.asCount ?? 1
    minReadySeconds = max(0, spec.minReadySeconds)
  }
}
