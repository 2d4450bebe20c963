import JSON
import KubeClientCore

/// The built-in alerts of the add-on `monitoring`. Those about the store, the hosts and the nodes
/// select findings of `keelson status`, and so have no thresholds of their own.
enum ClusterAlerts {
  static func object(in namespace: String) -> JSONValue {
    ObjectAddress(
      "monitoring.coreos.com/v1", "PrometheusRule", namespace: namespace, name: "keelson"
    )
    .object(["spec": ["groups": [["name": "cluster", "rules": .array(rules)]]]])
  }

  private static let rules = [
    alert(
      "TargetDown", "up == 0", for: "5m",
      summary: "{{ $labels.job }} at {{ $labels.instance }} cannot be scraped."),
    alert(
      "StoreHasNoLeader", #"keelson_status_finding{id=~"NoQuorum|MemberIsolated"}"#, for: "1m",
      severity: "critical", summary: "A store member has no leader. Run: keelson status"),
    alert(
      "StoreAlmostFull", #"max(keelson_status_finding{id="StoreAlmostFull"})"#, for: "5m",
      severity: "critical", summary: "The store is close to its quota. Run: keelson status"),
    alert(
      "ClusterProblem",
      #"""
      keelson_status_finding{
        severity!="info", cause="", id!~"NoQuorum|MemberIsolated|StoreAlmostFull|NodeNotReady"}
      """#,
      for: "2m", severity: "{{ $labels.severity }}",
      summary: "{{ $labels.id }} {{ $labels.host }} {{ $labels.subject }}. Run: keelson status"),
    alert(
      "APIServerErrors",
      """
      sum(rate(apiserver_request_total{code=~"5.."}[5m]))
        / sum(rate(apiserver_request_total[5m])) > 0.05
      """,
      for: "10m", summary: "{{ $value | humanizePercentage }} of API server requests are failing."),
    alert(
      "NodeNotReady",
      #"""
      max by (node) (
        label_replace(keelson_status_finding{id="NodeNotReady"}, "node", "$1", "subject", "(.*)"))
      """#,
      for: "5m", summary: "Node {{ $labels.node }} is not ready."),
    alert(
      "PodCrashLooping",
      #"max_over_time(kube_pod_container_status_waiting_reason{reason="CrashLoopBackOff"}[5m])"#,
      for: "15m",
      summary: "Container {{ $labels.container }} in pod {{ $labels.pod }} is crash looping."),
    alert(
      "PodPending", #"kube_pod_status_phase{phase="Pending"} == 1"#, for: "15m",
      summary: "Pod is pending. Run: keelson why -n {{ $labels.namespace }} pod/{{ $labels.pod }}"),
    alert(
      "VolumeAlmostFull",
      "kubelet_volume_stats_used_bytes / kubelet_volume_stats_capacity_bytes > 0.9", for: "5m",
      summary: "{{ $labels.persistentvolumeclaim }} is {{ $value | humanizePercentage }} full."),
    alert(
      "MonitorCannotWrite", "keelson_monitor_disk_failing == 1", for: "1m",
      summary: "New metric samples cannot be written to disk. See: keelson help monitoring"),
  ]

  private static func alert(
    _ name: JSONValue, _ expression: JSONValue, for duration: JSONValue,
    severity: JSONValue = "warning", summary: JSONValue
  ) -> JSONValue {
    [
      "alert": name, "expr": expression, "for": duration, "labels": ["severity": severity],
      "annotations": ["summary": summary],
    ]
  }
}
