import ControllerRuntimeCore
import JSON
import KubeClientCore
import NetworkModel
import Objects

/// The desired traffic weights of all rollouts, for the Services that select their pods.
///
/// This controller manages the weights that select by the label `pod-template-hash`. The user
/// manages all other weights.
struct ServiceWeights {
  /// The writes for each Service whose weights differ from the desired ones, by its path.
  private(set) var plans: [String: [APIWrite]] = [:]
  /// The Services that must be updated before a Rollout starts or stops pods, by the Rollout's UID.
  private(set) var pendingServices: [String: [ObjectKey]] = [:]
  /// The reason why a Rollout cannot continue, by its UID.
  private(set) var blockers: [String: String] = [:]

  init(of services: [StoredObject], in cache: ControllerCache) {
    for service in services {
      let value = JSONValue.object(service.json)
      let pairs = RolloutAndDeployment.deploymentNames(selectedBy: service, in: cache).compactMap {
        RolloutAndDeployment(named: $0, in: service.meta.namespace, cache)
      }
      updateWeights(
        value,
        for: pairs.filter { $0.needsWeights && $0.workload?.isSelectedByService(value) == true })
    }
  }

  /// Computes the weights of the Services that select the pods of one rollout.
  init(for pair: RolloutAndDeployment, in cache: ControllerCache) {
    let sets =
      pair.needsWeights
      ? RolloutAndDeployment.replicaSets(
        ofDeployment: pair.rollout.name, in: pair.rollout.namespace, cache) : []
    self.init(of: RolloutAndDeployment.services(selecting: sets, in: cache), in: cache)
    if pair.needsWeights { checkPreviewService(of: pair, in: cache) }
  }

  /// Returns the write that removes this controller's weights from a Service, if it has any.
  static func weightRemovalWrites(from service: JSONValue) -> [APIWrite] {
    let weights = service.annotation(TrafficWeights.annotation).flatMap(TrafficWeights.init)
    guard weights?.label == RolloutWorkloadState.hashLabel else { return [] }
    return WatchedCollection.services.annotationWrites(service, TrafficWeights.annotation, nil)
  }

  /// Checks that the preview Service selects the pods. If the strategy misspells its name, the real
  /// preview Service keeps routing to the stable version, so any analysis check would pass.
  private mutating func checkPreviewService(
    of pair: RolloutAndDeployment, in cache: ControllerCache
  ) {
    guard let name = pair.progress?.attempt?.strategy.previewService else { return }
    let service = cache.object(of: .services, named: name, in: pair.rollout.namespace)
    guard pair.workload?.isSelectedByService(service ?? .null) == false else { return }
    blockers[pair.rollout.uid] =
      "Service \(name) does not exist or does not select the pods; "
      + "create it, or abort the rollout and fix the strategy"
  }

  private mutating func updateWeights(_ service: JSONValue, for pairs: [RolloutAndDeployment]) {
    let current = service.annotation(TrafficWeights.annotation)
    if let current, TrafficWeights(current)?.label != RolloutWorkloadState.hashLabel {
      for pair in pairs where pair.progress?.attempt != nil {
        blockers[pair.rollout.uid] =
          "Service \(service.name) has manually set traffic weights; "
          + "remove the annotation \(TrafficWeights.annotation)"
      }
      return
    }
    var desired = TrafficWeights(label: RolloutWorkloadState.hashLabel, byGroup: [:])
    for pair in pairs {
      guard let progress = pair.progress, let workload = pair.workload else { continue }
      desired.byGroup.merge(
        progress.trafficWeights(at: service.name, in: workload), uniquingKeysWith: max)
    }
    let text = pairs.isEmpty ? nil : desired.description
    let services = WatchedCollection.services
    for write in services.annotationWrites(service, TrafficWeights.annotation, text) {
      plans[write.path] = [write]
      let key = services.key(of: service.name, in: service.namespace)
      for pair in pairs { pendingServices[pair.rollout.uid, default: []].append(key) }
    }
  }
}
