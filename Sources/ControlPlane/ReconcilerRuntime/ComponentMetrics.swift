public import Base
import EventLoop
import Objects
public import ReconcilerRuntimeCore
import Synchronization

/// The Prometheus metrics of a component process. Uses Kubernetes' metric names where they exist
/// (component-base metrics/prometheus/workqueue, leaderelection).
public final class ComponentMetrics: Sendable {
  private let registry = MetricsRegistry()
  private let latest: Mutex<Snapshot>
  let stepSeconds: Histogram

  private struct Snapshot: Sendable {
    var status: ComponentStatus
    var now = Instant(nanoseconds: 0)
  }

  public init(_ status: ComponentStatus) {
    latest = Mutex(Snapshot(status: status))
    stepSeconds = registry.histogram(
      "keelson_component_step_seconds", help: "Duration of one event loop iteration, in seconds.")
    registry.addProcessMetrics()
    addStoreMetrics()
    for (index, reconciler) in status.reconcilers.enumerated() {
      addQueueMetrics(index, reconciler)
      addCommitMetrics(index, reconciler.name)
    }
    for (index, informer) in status.informers.enumerated() {
      addInformerMetrics(index, informer.collection.prefix.text)
    }
  }

  /// May be called from any thread.
  public func render(_ status: ComponentStatus, now: Instant) -> String {
    latest.withLock { $0 = Snapshot(status: status, now: now) }
    return registry.render()
  }

  private func readLatestValue(_ value: (Snapshot) -> Double) -> Double {
    latest.withLock { value($0) }
  }

  private func addStoreMetrics() {
    registry.addComputedGauge(
      "keelson_store_revision", help: "Latest revision seen in a response from the store."
    ) { [unowned self] in readLatestValue { Double($0.status.storeRevision) } }
    registry.addComputedGauge(
      "keelson_component_unreadable_keys",
      help: "Watched store keys whose values cannot be decoded."
    ) { [unowned self] in readLatestValue { Double($0.status.unreadableKeys) } }
    registry.addComputedGauge(
      "keelson_component_quarantined_keys",
      help: "Store keys that are skipped because processing them crashed a reconciler twice."
    ) { [unowned self] in readLatestValue { Double($0.status.quarantinedKeys) } }
  }

  private func addQueueMetrics(_ index: Int, _ reconciler: ReconcilerStatus) {
    let labels: MetricsRegistry.Labels = ["name": reconciler.name]
    registry.addComputedGauge("workqueue_depth", help: "Current depth of workqueue", labels: labels)
    { [unowned self] in readLatestValue { Double($0.status.reconcilers[index].queueDepth) } }
    registry.addComputedCounter(
      "workqueue_adds_total", help: "Total number of adds handled by workqueue", labels: labels
    ) { [unowned self] in readLatestValue { Double($0.status.reconcilers[index].counters.adds) } }
    registry.addComputedCounter(
      "workqueue_retries_total", help: "Total number of retries handled by workqueue",
      labels: labels
    ) { [unowned self] in readLatestValue { Double($0.status.reconcilers[index].counters.retries) }
    }
    registry.addComputedGauge(
      "keelson_reconciler_acting",
      help: "1 if this replica of the reconciler is active, 0 if it is on standby", labels: labels
    ) { [unowned self] in readLatestValue { $0.status.reconcilers[index].isActive ? 1 : 0 } }
    guard reconciler.electsLeader else { return }
    registry.addComputedGauge(
      "leader_election_master_status",
      help: "Gauge of if the reporting system is master of the relevant lease, "
        + "0 indicates backup, 1 indicates master.", labels: labels
    ) { [unowned self] in readLatestValue { $0.status.reconcilers[index].isLeading ? 1 : 0 } }
  }

  private func addCommitMetrics(_ index: Int, _ name: String) {
    typealias Counters = ReconcilerStatus.Counters
    let counters: [(name: String, help: String, value: @Sendable (Counters) -> UInt64)] = [
      ("keelson_plans_total", "Number of reconciliations", { $0.plans }),
      ("keelson_commits_total", "Transactions committed by the store", { $0.commits }),
      (
        "keelson_commit_conflicts_total", "Transactions that failed because a compared key changed",
        { $0.conflicts }
      ),
      (
        "keelson_commit_fence_refusals_total", "Transactions rejected after leadership was lost",
        { $0.fenceFailures }
      ),
      (
        "keelson_commit_refusals_total", "Transactions that the store rejected with an error",
        { $0.storeErrors }
      ),
      (
        "keelson_commit_unknown_outcomes_total",
        "Transactions that the store may or may not have committed", { $0.unknownOutcomes }
      ),
      ("keelson_rejections_total", "Writes rejected by validation or admission", { $0.rejections }),
    ]
    for counter in counters {
      registry.addComputedCounter(counter.name, help: counter.help, labels: ["name": name]) {
        [unowned self] in
        readLatestValue { Double(counter.value($0.status.reconcilers[index].counters)) }
      }
    }
  }

  private func addInformerMetrics(_ index: Int, _ collection: String) {
    let labels: MetricsRegistry.Labels = ["collection": collection]
    registry.addComputedGauge(
      "keelson_informer_revision", help: "Store revision up to which the informer is synced",
      labels: labels
    ) { [unowned self] in readLatestValue { Double($0.status.informers[index].revision) } }
    registry.addComputedGauge(
      "keelson_informer_lag_revisions",
      help: "Latest store revision known to this process minus the revision of this informer",
      labels: labels
    ) { [unowned self] in
      readLatestValue { latest in
        let informer = latest.status.informers[index]
        return informer.isWatched ? Double(latest.status.storeRevision - informer.revision) : 0
      }
    }
    registry.addComputedGauge(
      "keelson_informer_silence_seconds", help: "Seconds since the last message from the store",
      labels: labels
    ) { [unowned self] in
      readLatestValue { latest in
        guard let lastMessage = latest.status.informers[index].lastMessageTime else { return .nan }
        return Double((latest.now - lastMessage).nanoseconds) / 1e9
      }
    }
    registry.addComputedGauge(
      "keelson_informer_objects", help: "Number of objects in the informer's cache", labels: labels
    ) { [unowned self] in readLatestValue { Double($0.status.informers[index].objects) } }
    registry.addComputedCounter(
      "keelson_informer_lists_total", help: "Full list requests, including the one at startup",
      labels: labels
    ) { [unowned self] in readLatestValue { Double($0.status.informers[index].lists) } }
  }
}
