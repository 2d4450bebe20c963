import JSON
import KubeClientCore

/// The built-in alerts of the add-on `monitoring`. The alerts about the store, the hosts and the
/// nodes fire when `keelson status` reports a problem. Their queries select by the `job` label,
/// because any pod can export a series of the same name.
enum ClusterAlerts {
  static func prometheusRule(in namespace: String) -> JSONValue {
    APIObjectReference(
      "monitoring.coreos.com/v1", "PrometheusRule", namespace: namespace, name: "keelson"
    ).makeObject(["spec": ["groups": [["name": "cluster", "rules": .array(rules)]]]])
  }

  private static let rules = [
    alertRule(
      "TargetDown", "up == 0", for: "5m",
      summary: "{{ $labels.job }} at {{ $labels.instance }} cannot be scraped."),
    alertRule(
      "StoreHasNoLeader",
      alertExpression(
        #"etcd_server_has_leader{job="kube-etcd"} == 0"#, orFinding: "NoQuorum|MemberIsolated"),
      for: "1m", severity: "critical",
      summary: "The store has no leader, as seen by {{ $labels.instance }}. Run: keelson status"),
    alertRule(
      "StoreAlmostFull",
      alertExpression(
        #"etcd_mvcc_db_total_size_in_bytes{job="kube-etcd"} / etcd_server_quota_backend_bytes >= 0.8"#,
        orFinding: "StoreAlmostFull"), for: "5m", severity: "critical",
      summary: "The store is almost full, as seen by {{ $labels.instance }}. Run: keelson status"),
    alertRule(
      "ClusterProblem",
      #"""
      keelson_status_finding{job="keelson-status",
        severity!="info", cause="", id!~"NoQuorum|MemberIsolated|StoreAlmostFull|NodeNotReady"}
      """#,
      for: "2m", severity: "{{ $labels.severity }}",
      summary: "{{ $labels.id }} {{ $labels.host }} {{ $labels.subject }}. Run: keelson status"),
    alertRule(
      "APIServerErrors",
      """
      sum(rate(apiserver_request_total{job="apiserver",code=~"5.."}[5m]))
        / sum(rate(apiserver_request_total{job="apiserver"}[5m])) > 0.05
      """,
      for: "10m", summary: "{{ $value | humanizePercentage }} of API server requests are failing."),
    alertRule(
      "NodeNotReady",
      #"""
      kube_node_status_condition{job="kube-state-metrics",condition="Ready",status="true"} == 0
        or on (node) max by (node) (label_replace(
          keelson_status_finding{job="keelson-status",id="NodeNotReady"}, "node", "$1", "subject", "(.*)"))
      """#,
      for: "5m", summary: "Node {{ $labels.node }} is not ready."),
    alertRule(
      "PodCrashLooping",
      #"""
      max_over_time(kube_pod_container_status_waiting_reason{reason="CrashLoopBackOff"}[5m])
        or max_over_time(kube_pod_init_container_status_waiting_reason{reason="CrashLoopBackOff"}[5m])
      """#,
      for: "15m",
      summary: "Container {{ $labels.container }} in pod {{ $labels.pod }} is crash looping."),
    alertRule(
      "PodPending", #"kube_pod_status_phase{phase="Pending"} == 1"#, for: "15m",
      summary: "Pod is pending. Run: keelson why -n {{ $labels.namespace }} pod/{{ $labels.pod }}"),
    alertRule(
      "VolumeAlmostFull",
      "kubelet_volume_stats_used_bytes / kubelet_volume_stats_capacity_bytes > 0.9", for: "5m",
      summary: "{{ $labels.persistentvolumeclaim }} is {{ $value | humanizePercentage }} full."),
    alertRule(
      "MonitorCannotWrite", #"keelson_monitor_disk_failing{job="prometheus"} == 1"#, for: "1m",
      summary: "New metric samples cannot be written to disk. See: keelson help monitoring"),
  ]

  /// Returns the query `members`, with a fallback to the `keelson status` findings in `ids` for
  /// store members that cannot be scraped. The members' own series are preferred, because users
  /// route alerts by their `instance` and `job` labels.
  private static func alertExpression(_ members: String, orFinding ids: String) -> JSONValue {
    .string(#"\#(members) or on () keelson_status_finding{job="keelson-status",id=~"\#(ids)"}"#)
  }

  private static func alertRule(
    _ name: JSONValue, _ expression: JSONValue, for duration: JSONValue,
    severity: JSONValue = "warning", summary: JSONValue
  ) -> JSONValue {
    [
      "alert": name, "expr": expression, "for": duration, "labels": ["severity": severity],
      "annotations": ["summary": summary],
    ]
  }
}
