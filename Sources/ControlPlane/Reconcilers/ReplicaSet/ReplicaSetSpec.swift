import JSON
import Objects

/// The spec of a ReplicaSet or a ReplicationController, read once for a plan.
struct ReplicaSetSpec {
  let replicas: Int64
  let minReadySeconds: Int64
  let selector: LabelSelector
  let template: PodTemplate

  /// Nil for one that no validation lets through: it would make pods without end.
  init?(_ set: StoredObject) {
    guard let spec = set.json["spec"], let template = spec["template"],
      let selector = LabelSelector(ofWorkload: set)
    else { return nil }
    self.template = PodTemplate(ConfigurationPins.resolved(template))
    self.selector = selector
    replicas = spec.count("replicas") ?? 1
    minReadySeconds = spec.count("minReadySeconds") ?? 0
  }
}
