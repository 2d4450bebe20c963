import Base

/// The metrics use the kubelet's names and labels, so that Kubernetes dashboards work with them.
extension NodeStats {
  private typealias Row = MetricsWriter.LabeledSubject

  private static let timeHelp = "Cumulative CPU time used, in seconds."
  private static let workingSetHelp =
    "Working set (memory in use minus inactive page cache), in bytes."

  /// The response body of `/metrics/resource`.
  public var resourceMetrics: String {
    var writer = MetricsWriter()
    let containers = pods.flatMap { pod in
      pod.containers.map { Row($0, pod.labels(adding: ["container": $0.container.name])) }
    }
    let totals = pods.map { Row($0.total, $0.labels(adding: [:])) }
    Self.addUsageMetrics("node", of: [Row(host)], to: &writer) { $0 }
    Self.addUsageMetrics("pod", of: totals, to: &writer) { $0 }
    Self.addUsageMetrics("container", of: containers, to: &writer) { $0.counters }
    Self.addStartTimeMetrics(of: containers, to: &writer)
    return writer.text
  }

  /// The response body of `/metrics/cadvisor`.
  public var cadvisorMetrics: String {
    var writer = MetricsWriter()
    writer.addMetric("machine_cpu_cores", "Number of logical CPU cores.", of: [Row(processors)]) {
      $0
    }
    writer.addMetric(
      "machine_memory_bytes", "Total memory of the host, in bytes.", of: [Row(memoryBytes)]
    ) { $0 }
    let labelled = pods.flatMap { pod in pod.containers.map { ($0, pod.cadvisorLabels(of: $0)) } }
    let counters = [(host, ["id": "/"])] + labelled.map { ($0.counters, $1) }
    let times = counters.map { Row($0.cpuTime, $1.merging(["cpu": "total"]) { $1 }) }
    let workingSets = counters.map { Row($0.workingSetBytes, $1) }
    writer.addMetric("container_cpu_usage_seconds_total", Self.timeHelp, of: times) { $0.inSeconds }
    writer.addMetric("container_memory_working_set_bytes", Self.workingSetHelp, of: workingSets) {
      $0
    }
    Self.addStartTimeMetrics(of: labelled.map { Row($0, $1) }, to: &writer)
    let groups = labelled.compactMap { container, labels in container.group.map { Row($0, labels) }
    }
    Self.addThrottlingMetrics(of: groups.filter { $0.subject.periods > 0 }, to: &writer)
    Self.addMemoryMetrics(of: groups, to: &writer)
    Self.addLimitMetrics(of: groups, to: &writer)
    Self.addDiskMetrics(of: labelled, to: &writer)
    writer.addMetric(
      "container_last_seen", "Time of this reading, in seconds since the Unix epoch.",
      of: workingSets
    ) { _ -> Int64? in time.milliseconds / 1000 }
    addTrafficMetrics("receive", to: &writer) { $0.received }
    addTrafficMetrics("transmit", to: &writer) { $0.transmitted }
    return writer.text
  }

  private static func addUsageMetrics<Subject>(
    _ prefix: String, of rows: [Row<Subject>], to writer: inout MetricsWriter,
    _ counters: (Subject) -> UsageSample.Counters
  ) {
    writer.addMetric("\(prefix)_cpu_usage_seconds_total", timeHelp, of: rows) {
      counters($0).cpuTime.inSeconds
    }
    writer.addMetric("\(prefix)_memory_working_set_bytes", workingSetHelp, of: rows) {
      counters($0).workingSetBytes
    }
  }

  private static func addStartTimeMetrics(
    of rows: [Row<ContainerStats>], to writer: inout MetricsWriter
  ) {
    writer.addMetric(
      "container_start_time_seconds", "Container start time, in seconds since the Unix epoch.",
      of: rows
    ) { Double($0.container.run.startedAt.milliseconds) / 1000 }
  }

  private static func addThrottlingMetrics(
    of rows: [Row<CgroupStats>], to writer: inout MetricsWriter
  ) {
    let prefix = "container_cpu_cfs"
    writer.addMetric(
      "\(prefix)_periods_total", "Number of elapsed CPU limit enforcement periods.", of: rows
    ) { $0.periods }
    writer.addMetric(
      "\(prefix)_throttled_periods_total", "Number of periods in which the CPU was throttled.",
      of: rows
    ) { $0.throttledPeriods }
    writer.addMetric(
      "\(prefix)_throttled_seconds_total", "Total time that the CPU was throttled, in seconds.",
      of: rows
    ) { $0.throttledTime.inSeconds }
  }

  private static func addMemoryMetrics(of rows: [Row<CgroupStats>], to writer: inout MetricsWriter)
  {
    writer.addMetric("container_memory_usage_bytes", "Total memory in use, in bytes.", of: rows) {
      $0.memoryBytes
    }
    writer.addMetric("container_memory_rss", "Anonymous memory, in bytes.", of: rows) {
      $0.anonymousBytes
    }
    writer.addMetric("container_memory_cache", "Page cache memory, in bytes.", of: rows) {
      $0.cacheBytes
    }
    writer.addMetric("container_memory_swap", "Swap in use, in bytes.", of: rows) { $0.swapBytes }
    writer.addMetric(
      "container_spec_memory_limit_bytes", "Memory limit in bytes, or 0 if unlimited.", of: rows
    ) { group -> Int64 in group.memoryLimitBytes ?? 0 }
    writer.addMetric(
      "container_oom_events_total", "Number of processes killed by the OOM killer.", of: rows
    ) { $0.outOfMemoryKills }
  }

  private static func addLimitMetrics(of rows: [Row<CgroupStats>], to writer: inout MetricsWriter) {
    writer.addMetric("container_spec_cpu_quota", "CPU limit, in microseconds per period.", of: rows)
    {
      $0.quotaMicroseconds
    }
    writer.addMetric(
      "container_spec_cpu_period", "Period of the CPU limit, in microseconds.", of: rows
    ) { _ -> Int64? in CgroupValues.periodMicroseconds }
    writer.addMetric("container_threads", "Number of threads in the container.", of: rows) {
      $0.threads
    }
  }

  private static func addDiskMetrics(
    of containers: [(ContainerStats, [String: String])], to writer: inout MetricsWriter
  ) {
    let rows = containers.flatMap { container, labels in
      (container.group?.disks ?? []).map { Row($0, labels.merging(["device": $0.device]) { $1 }) }
    }
    writer.addMetric("container_fs_reads_total", "Number of disk reads.", of: rows) { $0.reads }
    writer.addMetric("container_fs_writes_total", "Number of disk writes.", of: rows) { $0.writes }
    writer.addMetric("container_fs_reads_bytes_total", "Bytes read from disk.", of: rows) {
      $0.readBytes
    }
    writer.addMetric("container_fs_writes_bytes_total", "Bytes written to disk.", of: rows) {
      $0.writtenBytes
    }
  }

  private func addTrafficMetrics(
    _ verb: String, to writer: inout MetricsWriter,
    _ direction: (InterfaceCounters) -> InterfaceCounters.DirectionCounters
  ) {
    var rows = interfaces.map { Row(direction($0), ["id": "/", "interface": $0.name]) }
    for pod in pods {
      rows += pod.interfaces.map { Row(direction($0), pod.cadvisorLabels(of: $0)) }
    }
    let prefix = "container_network_\(verb)"
    writer.addMetric("\(prefix)_bytes_total", "Total bytes transferred.", of: rows) { $0.bytes }
    writer.addMetric("\(prefix)_packets_total", "Total packets transferred.", of: rows) {
      $0.packets
    }
    writer.addMetric("\(prefix)_errors_total", "Total network errors.", of: rows) { $0.errors }
    writer.addMetric("\(prefix)_packets_dropped_total", "Total packets dropped.", of: rows) {
      $0.drops
    }
  }
}

extension PodStats {
  fileprivate func labels(adding others: [String: String]) -> [String: String] {
    others.merging(["namespace": pod.name.namespace, "pod": pod.name.name]) { $1 }
  }

  fileprivate func cadvisorLabels(of stats: ContainerStats) -> [String: String] {
    let container = stats.container
    return labels(adding: [
      "container": container.name, "id": stats.group?.path ?? "",
      "image": pod.images[container.name] ?? "",
      "name": "\(container.pod)-\(container.name)-\(container.run.attempt)",
    ])
  }

  /// Kubernetes counts a pod's traffic at its pause container, and dashboards select that by
  /// `image!=""` or `name!=""`.
  fileprivate func cadvisorLabels(of interface: InterfaceCounters) -> [String: String] {
    labels(adding: ["image": "pause", "interface": interface.name, "name": pod.name.uid])
  }
}
