import EventLoop
import KeelsonReconcilerCore

/// The Prometheus metrics of a reconciler. They must be rendered on the event loop's thread.
struct ReconcilerMetrics {
  let registry = MetricsRegistry()
  let runSeconds: Histogram

  init(host: LoopBound<CoreHost<PrefixReconciler>>) {
    runSeconds = registry.histogram(
      "keelson_reconcile_run_duration_seconds", help: "Duration of reconcile runs.",
      bounds: (0..<18).map { 0.001 * Double(1 << $0) })
    registry.addProcessMetrics()
    func registerGauge(
      _ name: String, _ help: String, _ value: @escaping @Sendable (PrefixReconcilerStatus) -> Int
    ) {
      registry.addComputedGauge("keelson_reconcile_" + name, help: help) {
        Double(value(host.value.core.status))
      }
    }
    func registerCounter(
      _ name: String, _ help: String, _ labels: MetricsRegistry.Labels = [:],
      _ value: @escaping @Sendable (PrefixReconcilerStatus.Counters) -> UInt64
    ) {
      registry.addComputedCounter("keelson_reconcile_" + name, help: help, labels: labels) {
        Double(value(host.value.core.status.counters))
      }
    }
    registerGauge("leader", "1 if this replica is the leader, otherwise 0.") { $0.isLeader ? 1 : 0 }
    registerGauge("desired_keys", "Number of keys under the --desired prefix.") { $0.desiredKeys }
    registerGauge("queued_keys", "Keys that are waiting to be reconciled.") { $0.queuedKeys }
    registerGauge("keys_in_progress", "Keys that are being reconciled.") { $0.keysInProgress }
    registerGauge("failing_keys", "Keys whose last attempt failed.") { $0.failingKeys }
    registerGauge("skipped_keys", "Keys that are skipped because their names are invalid.") {
      $0.skippedKeys
    }
    let foreign = "Keys under the --actual prefix that this reconciler did not write."
    registerGauge("foreign_keys", foreign) { $0.foreignKeys }
    let runs = "Completed reconcile runs, by result."
    registerCounter("runs_total", runs, ["result": "success"]) { $0.successfulRuns }
    registerCounter("runs_total", runs, ["result": "failure"]) { $0.failedRuns }
    registerCounter("runs_total", runs, ["result": "timeout"]) { $0.timedOutRuns }
    registerCounter("writes_total", "Puts and deletes of keys under the --actual prefix.") {
      $0.writes
    }
    registerCounter("conflicts_total", "Writes rejected because a key had changed.") {
      $0.conflicts
    }
    registerCounter("fenced_writes_total", "Writes rejected after a loss of leadership.") {
      $0.fencedWrites
    }
    registerCounter("lists_total", "Number of times that all keys under a prefix were listed.") {
      $0.lists
    }
  }
}
