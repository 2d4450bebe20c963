import Base
import Cryptography
import EventLoop
import Linux
import NodeAgentCore
import Transport

/// The agent's own metrics, served at `/metrics`. Use it only on the loop's thread.
final class AgentMetrics {
  private let host: CoreHost<AgentCore>
  private let registry = MetricsRegistry()
  private(set) var probes = ProbeCounts()
  private let runningPods: Gauge
  private let runningContainers: Gauge
  private let startDurations: Histogram
  /// When each pod was first seen, for the pods whose containers have not all started yet.
  private var firstSeenTimes: [String: Instant] = [:]
  /// The starting pods with a change of observed state that `AgentCore` has not processed yet.
  private var changedPods: Set<String> = []

  private static let startSecondsBounds = [0.05, 0.1, 0.25, 0.5, 1, 2, 5, 10, 30, 60, 300, 1800]

  init(_ configuration: AgentConfiguration, host: CoreHost<AgentCore>) {
    let node = configuration.node
    self.host = host
    registry.addProcessMetrics()
    registry.gauge("kubelet_node_name", help: "Name of the node.", labels: ["node": node]).set(1)
    runningPods = registry.gauge(
      "kubelet_running_pods", help: "Number of pods that have a running container.")
    runningContainers = registry.gauge(
      "kubelet_running_containers", help: "Number of running containers.",
      labels: ["container_state": "running"])
    startDurations = registry.histogram(
      "kubelet_pod_start_duration_seconds",
      help: "Seconds from when the node first sees a pod until its last container starts.",
      bounds: Self.startSecondsBounds)
    registry.gauge(
      "kubernetes_build_info", help: "Always 1, with the Kubernetes version as labels.",
      labels: ["git_version": HostInfo.kubeletVersion]
    ).set(1)
    addCertificateTTLGauge(of: "server", configuration.agentPort?.tls)
    addCertificateTTLGauge(of: "client", configuration.apiServers?.settings.tls)
  }

  private func addCertificateTTLGauge(of role: String, _ tls: TLSContext?) {
    guard let path = tls?.settings.credentials?.certificateFile else { return }
    registry.addComputedGauge(
      "kubelet_certificate_manager_\(role)_ttl_seconds",
      help: "Seconds until the node agent's \(role) certificate expires."
    ) {
      guard let expiry = try? Certificate(pem: Files.read(path)).notAfter else { return .nan }
      return Double(expiry.milliseconds - Machine.wallTime().milliseconds) / 1000
    }
  }

  /// `status` is nil if there was no response.
  func countAPIRequest(method: String, status: Int?) {
    registry.counter(
      "rest_client_requests_total", help: "Number of requests to API servers.",
      labels: ["code": status.map { "\($0)" } ?? "<error>", "method": method]
    ).increment()
  }

  func countProbeResult(_ outcome: ProbeOrHookResult, of call: ProbeOrHookCall) {
    probes.countResult(outcome, of: call, in: host.core)
  }

  func render() -> String {
    let running = host.core.runningContainers
    runningPods.set(Set(running.map(\.pod)).count)
    runningContainers.set(running.count)
    return registry.render()
  }

  func recordRuntimeCommand(_ command: PodRuntimeCommand) {
    switch command {
    case .saveSpec(let uid, _):
      if firstSeenTimes[uid] == nil, !host.core.haveAllContainersStarted(uid) {
        firstSeenTimes[uid] = Machine.now()
      }
    case .removePod(let uid):
      firstSeenTimes[uid] = nil
      probes.remove(pod: uid)
    case .saveDesiredState, .startSupervisor, .call: break
    }
  }

  func observedStateChanged(of uid: String) {
    if firstSeenTimes[uid] != nil { changedPods.insert(uid) }
  }

  /// Call this after each `AgentCore.step`, which has then processed the changed observed states.
  func recordPodStartDurations() {
    for uid in exchange(&changedPods, with: []) where host.core.haveAllContainersStarted(uid) {
      guard let firstSeen = firstSeenTimes.removeValue(forKey: uid) else { continue }
      startDurations.observe(Machine.now() - firstSeen)
    }
  }
}
