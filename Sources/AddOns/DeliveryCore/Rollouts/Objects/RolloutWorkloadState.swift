import Base
import JSON
import KubeClientCore
import Objects

/// The state of a Deployment and its ReplicaSets that a rollout needs.
struct RolloutWorkloadState {
  var strategy: Result<RolloutStrategy, JSONFieldError>
  var replicas: Int64
  /// The ReplicaSets, lowest revision first.
  var sets: [ReplicaSet]
  /// The hash of the Deployment's template. It is nil until the ReplicaSets reflect a change.
  var target: String?
  var isPaused = false
  var progressDeadline = Duration.seconds(600)
  /// Whether the Deployment's status makes `kubectl rollout status` fail.
  var showsFailure = false

  static let hashLabel = "pod-template-hash"

  struct ReplicaSet {
    let name: String
    let hash: String
    var replicas: Int64 = 0
    var available: Int64 = 0
    var hasPods = false
    var template = JSONValue.null
  }

  subscript(hash: String) -> ReplicaSet? { sets.first { $0.hash == hash } }

  /// The version with the most available pods. It is the stable version if none is stored yet.
  var mostAvailableVersion: String? {
    sets.filter { $0.replicas > 0 }.max { $0.available < $1.available }?.hash ?? target
  }

  func replicaSetName(of hash: String) -> String { self[hash]?.name ?? hash }

  func isAvailable(_ hash: String, atPercent percent: Int) -> Bool {
    self[hash]?.available ?? 0 >= ReplicaOverride.podCount(atPercent: Int64(percent), of: replicas)
  }

  func isSelectedByService(_ service: JSONValue) -> Bool {
    let selector = CoreV1.Service(value: service).spec.selector.entries
    return !selector.isEmpty
      && sets.contains { set in
        let labels = CoreV1.PodTemplateSpec(value: set.template).metadata.labels
        return selector.allSatisfy { labels[$0.name] == $0.value }
      }
  }
}

// MARK: - Decoding API objects

extension RolloutWorkloadState {
  init(_ deployment: JSONValue, sets owned: [JSONValue]) {
    func revision(of object: JSONValue) -> Int {
      object.annotation("deployment.kubernetes.io/revision").flatMap { Int($0) } ?? 0
    }
    let fields = AppsV1.Deployment(value: deployment)
    let text = deployment.annotation(ReplicaOverride.strategyAnnotation) ?? ""
    strategy = Result { () throws(JSONFieldError) in try RolloutStrategy(text) }
    replicas = fields.spec.replicas ?? 1
    sets = owned.sorted { revision(of: $0) < revision(of: $1) }.map(ReplicaSet.init)
    let newest = owned.first { revision(of: $0) == revision(of: deployment) }
    target = deployment.isObserved ? newest.map(ReplicaSet.init)?.hash : nil
    isPaused = fields.spec.paused
    if let seconds = fields.spec.progressDeadlineSeconds { progressDeadline = .seconds(seconds) }
    showsFailure = fields.status.conditions["Progressing"]?.reason == "ProgressDeadlineExceeded"
  }
}

extension RolloutWorkloadState.ReplicaSet {
  fileprivate init(_ set: JSONValue) {
    name = set.name
    let fields = AppsV1.ReplicaSet(value: set)
    hash = fields.metadata.labels[RolloutWorkloadState.hashLabel] ?? ""
    replicas = fields.spec.replicas ?? 0
    // Do not count available pods that the ReplicaSet is about to delete, because they must not get
    // traffic.
    available = min(replicas, fields.status.availableReplicas)
    hasPods = replicas > 0 || fields.status.replicas > 0
    template = fields.spec.template.value
      .merging(["metadata": ["labels": [RolloutWorkloadState.hashLabel: .null]]])
  }
}
