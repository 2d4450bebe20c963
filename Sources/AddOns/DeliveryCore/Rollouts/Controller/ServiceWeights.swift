import ControllerRuntimeCore
import JSON
import KubeClientCore
import NetworkModel
import Objects

/// The weights that all rollouts together want on the Services of their pods.
///
/// Weights by the label `pod-template-hash` belong to this controller, and all others to the user.
struct ServiceWeights {
  /// The writes for each Service that is not as wanted, by its path.
  private(set) var plans: [String: [APIWrite]] = [:]
  /// These Rollouts, by uid, must not start or stop pods before the given Services have changed.
  private(set) var awaited: [String: [ObjectKey]] = [:]
  /// These Rollouts, by uid, cannot continue for the given reason.
  private(set) var obstacles: [String: String] = [:]

  init(of services: [StoredObject], in cache: ObjectCache) {
    for service in services {
      let value = JSONValue.object(service.json)
      let pairs = RolloutPair.names(behind: service, in: cache).compactMap {
        RolloutPair(named: $0, in: service.meta.namespace, cache)
      }
      weigh(value, for: pairs.filter { $0.needsWeights && $0.workload?.isBehind(value) == true })
    }
  }

  /// Weighs the Services that select the pods of one rollout.
  init(for pair: RolloutPair, in cache: ObjectCache) {
    let sets =
      pair.needsWeights
      ? RolloutPair.sets(ofDeployment: pair.rollout.name, in: pair.rollout.namespace, cache) : []
    self.init(of: RolloutPair.services(selecting: sets, in: cache), in: cache)
    if pair.needsWeights { checkPreview(of: pair, in: cache) }
  }

  /// Returns the write that removes this controller's weights from a Service, if it has any.
  static func removal(from service: JSONValue) -> [APIWrite] {
    let weights = service.annotation(TrafficWeights.annotation).flatMap(TrafficWeights.init)
    guard weights?.label == RolloutTarget.hashLabel else { return [] }
    return FollowedCollection.services.annotate(service, TrafficWeights.annotation, nil)
  }

  /// With a misspelled name the real preview would lead to the stable version, and pass any gate.
  private mutating func checkPreview(of pair: RolloutPair, in cache: ObjectCache) {
    guard let name = pair.progress?.attempt?.strategy.previewService else { return }
    let service = cache.object(of: .services, named: name, in: pair.rollout.namespace)
    guard pair.workload?.isBehind(service ?? .null) == false else { return }
    obstacles[pair.rollout.uid] =
      "Service \(name) does not exist or does not select the pods; "
      + "create it, or abort the rollout and fix the strategy"
  }

  private mutating func weigh(_ service: JSONValue, for pairs: [RolloutPair]) {
    let present = service.annotation(TrafficWeights.annotation)
    if let present, TrafficWeights(present)?.label != RolloutTarget.hashLabel {
      for pair in pairs where pair.progress?.attempt != nil {
        obstacles[pair.rollout.uid] =
          "Service \(service.name) has manually set traffic weights; "
          + "remove the annotation \(TrafficWeights.annotation)"
      }
      return
    }
    var wanted = TrafficWeights(label: RolloutTarget.hashLabel, byGroup: [:])
    for pair in pairs {
      guard let progress = pair.progress, let workload = pair.workload else { continue }
      wanted.byGroup.merge(progress.weights(at: service.name, in: workload), uniquingKeysWith: max)
    }
    let text = pairs.isEmpty ? nil : wanted.description
    for write in FollowedCollection.services.annotate(service, TrafficWeights.annotation, text) {
      plans[write.path] = [write]
      let key = FollowedCollection.services.key(of: service.name, in: service.namespace)
      for pair in pairs { awaited[pair.rollout.uid, default: []].append(key) }
    }
  }
}
