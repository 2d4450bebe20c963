import Base

/// The results of each container's probes, for the kubelet's `/metrics/probes`.
public struct ProbeCounts: Sendable {
  private var pods: [String: (name: PodIdentity, counts: [ProbeSeriesKey: Int])] = [:]

  private struct ProbeSeriesKey: Hashable {
    let container: String
    let type: String
    let result: String
  }

  public init() {}

  /// Counts the outcome if the call was a probe of a pod that `core` still has.
  public mutating func countResult(
    _ outcome: ProbeOrHookResult, of call: ProbeOrHookCall, in core: AgentCore
  ) {
    let type: String
    switch call.purpose {
    case .startup: type = "Startup"
    case .readiness: type = "Readiness"
    case .liveness: type = "Liveness"
    case .inspect, .postStart, .preStop: return
    }
    let result =
      switch outcome {
      case .succeeded, .warning: "successful"
      case .failed: "failed"
      case .errored, .inspected: "unknown"
      }
    if pods[call.uid] == nil {
      guard let name = core.pods[call.uid]?.pod?.apiName else { return }
      pods[call.uid] = (name, [:])
    }
    let series = ProbeSeriesKey(container: call.spec.name, type: type, result: result)
    pods[call.uid]?.counts[series, default: 0] += 1
  }

  public mutating func remove(pod uid: String) { pods[uid] = nil }

  public var metricsText: String {
    var rows: [MetricsWriter.LabeledSubject<Int>] = []
    for (uid, pod) in pods.sorted(by: { $0.key < $1.key }) {
      let counts = pod.counts.sorted {
        ($0.key.container, $0.key.type, $0.key.result)
          < ($1.key.container, $1.key.type, $1.key.result)
      }
      for (series, count) in counts {
        let labels = [
          "namespace": pod.name.namespace, "pod": pod.name.name, "pod_uid": uid,
          "container": series.container, "probe_type": series.type, "result": series.result,
        ]
        rows.append(MetricsWriter.LabeledSubject(count, labels))
      }
    }
    var writer = MetricsWriter()
    writer.addMetric("prober_probe_total", "Number of probes of a container, by result.", of: rows)
    { $0 }
    return writer.text
  }
}
