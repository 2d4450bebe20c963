import Foundation
import JSON
import PromQL
import Testing

/// The queries of Debian's `ceph-grafana-dashboards`, and synthetic series that match them.
struct CephDashboards {
  /// The distinct panel queries, with values substituted for Grafana's variables.
  private(set) var queries: Set<String> = []
  /// The distinct Grafana `label_values` calls that populate the dashboard variables.
  private(set) var variableQueries: Set<String> = []

  private static let variables = [
    "__rate_interval": "2m", "job": "ceph", "job_haproxy": "ceph", "topk": "2", "osd": "osd.1",
    "ceph_hosts": "host1", "osd_hosts": "host0|host1", "mon_hosts": "host1", "mds_hosts": "host2",
    "rgw_hosts": "host2", "mds_servers": "mds.1", "rgw_servers": "rgw.0|rgw.1", "pool": "pool1",
    "pool_name": "pool.*", "image": "image1", "code": "2xx", "ingress_service": "host.*",
  ]

  /// A metric gets the labels of each entry whose key occurs in its name. `#` is the host number.
  private static let labels: KeyValuePairs<String, [String: String]> = [
    "_": ["job": "ceph", "instance": "host#:9100"],
    "node_cpu": ["mode": "idle"],
    "node_disk": ["device": "sd#"],
    "node_network": ["device": "eth#"],
    "bonding": ["master": "eth0"],
    "haproxy": ["code": "#xx", "proxy": "frontend"],
    "haproxy_backend": ["proxy": "backend"],
    "ceph_(osd|disk|daemon)": ["ceph_daemon": "osd.#"],
    "ceph_osd_metadata": ["hostname": "host#", "device_class": "ssd", "cluster": "main"],
    "ceph_disk": ["device": "/dev/sd#", "exported_instance": "host#"],
    "ceph_daemon": ["type": "SLOW_OPS"],
    "ceph_(mds|objecter)": ["ceph_daemon": "mds.#"],
    "ceph_mon": ["ceph_daemon": "mon.#"],
    "ceph_pool": ["pool_id": "#"],
    "ceph_pool_metadata": ["name": "pool#", "compression_mode": "passive"],
    "ceph_rbd": ["pool": "pool#", "image": "image#"],
    "ceph_rgw": ["instance_id": "41#"],
    "ceph_rgw_metadata": ["ceph_daemon": "rgw.#"],
    "ceph_data_sync": ["source_zone": "zone#"],
  ]

  init() throws {
    let directory = try installed(
      "/etc/grafana/dashboards/ceph-dashboard", by: "ceph-grafana-dashboards")
    for file in try FileManager.default.contentsOfDirectory(
      at: directory, includingPropertiesForKeys: nil)
    {
      try collect(
        JSONValue(parsing: contents(of: file), options: .init(duplicateMembers: .lastWins)))
    }
  }

  var variableRequests: [PrometheusAPIRequest] {
    variableQueries.sorted().map { call in
      let arguments = call.dropFirst("label_values(".count).dropLast()
      guard let parts = arguments.wholeMatch(of: /(.*), *(\w+)/) else {
        return PrometheusAPIRequest("label/\(arguments)/values")
      }
      return PrometheusAPIRequest("label/\(parts.2)/values", ["match[]": String(parts.1)])
    }
  }

  /// Generates series on three hosts for each metric that the queries reference.
  func series() throws -> [TimeSeries] {
    let text = queries.union(variableQueries).joined(separator: " ")
    let names = Set(text.matches(of: /(?:ceph|node|haproxy|bonding)_\w+/).map { String($0.0) })
    var generator = SyntheticSeries(seed: 1)
    for name in names.sorted() {
      var labels: [String: String] = [:]
      for (pattern, more) in Self.labels
      where name.range(of: pattern, options: .regularExpression) != nil {
        labels.merge(more) { $1 }
      }
      for host in ["0", "1", "2"] {
        var own = labels.mapValues { $0.replacing("#", with: host) }
        generator.add(name, own, Self.shape(of: name))
        if own.updateValue("user", forKey: "mode") != nil { generator.add(name, own, .counter()) }
      }
    }
    // One panel has data only while this metric is absent.
    return generator.all.map { series in
      let isLate = series.labels["__name__"] == "ceph_bluefs_wal_total_bytes"
      return TimeSeries(
        labels: series.labels, samples: Array(series.samples.dropFirst(isLate ? 20 : 0)))
    }
  }

  private static func shape(of name: String) -> SyntheticSeries.Shape {
    if name.hasSuffix("metadata") || name.contains("occupation") { return .oneOf([1]) }
    if ["_status", "_up", "_in"].contains(where: name.hasSuffix) { return .oneOf([0, 1, 1]) }
    // Small rates would be rounded to ties, which Prometheus breaks differently in each run.
    return name.hasPrefix("ceph_osd_stat") ? .gauge(scale: 15e12) : .counter(scale: 1e8)
  }

  private mutating func collect(_ value: JSONValue) throws {
    if let query = value["expr"]?.string, !query.isEmpty {
      queries.insert(try Self.substitutingVariables(query))
    }
    if let query = value["query"]?.string, query.hasPrefix("label_values(") {
      variableQueries.insert(try Self.substitutingVariables(query))
    }
    for inner in value.array ?? value.object?.members.map(\.value) ?? [] { try collect(inner) }
  }

  private static func substitutingVariables(_ query: String) throws -> String {
    try query.replacing(/\$([a-z_]+)/) { try #require(variables[String($0.1)]) }
  }
}
