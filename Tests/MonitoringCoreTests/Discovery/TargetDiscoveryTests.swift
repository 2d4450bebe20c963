import Base
import JSON
import MonitoringCore
import PromQL
import Testing

extension TargetDiscovery {
  fileprivate var urls: [String] { targets.map(\.source.description) }
}

@Suite struct `Target discovery` {
  private let scrape = "prometheus.io/scrape: 'true'"

  @Test(arguments: [
    ("", ["80/metrics", "9100/metrics"]), ("prometheus.io/port: '7'", ["7/metrics"]),
    (
      "prometheus.io/port: http, prometheus.io/path: m, prometheus.io/param_a: b c",
      ["80/m?a=b%20c"]
    ),
  ])
  func `annotations select the ports and paths of targets`(annotations: String, suffixes: [String])
    throws
  {
    let (all, urls) = ("\(scrape), \(annotations)", suffixes.map { "http://10.244.0.5:" + $0 })
    #expect(try SampleCluster(podAnnotations: all).discovery.urls == urls)
    #expect(try SampleCluster(serviceAnnotations: all).discovery.urls == urls)
    #expect(try SampleCluster(podAnnotations: annotations).discovery.urls == [])
    #expect(try SampleCluster(podAnnotations: all, phase: "Failed").discovery.urls == [])
  }

  @Test func `a PodMonitor's target has the operator's labels, and is relabeled`() throws {
    var cluster = try SampleCluster()
    try cluster.addPodMonitor(
      """
      port: metrics, interval: 1s, relabelings: [\
      {sourceLabels: [__meta_kubernetes_pod_node_name], targetLabel: node}, \
      {action: LabelMap, regex: '__meta_kubernetes_pod_label_(.+)'}]
      """)
    let labels: Labels = [
      "job": "shop/all", "instance": "10.244.0.5:9100", "namespace": "shop", "pod": "web-1",
      "container": "exporter", "endpoint": "metrics", "node": "n1", "app_io_name": "web",
    ]
    #expect(cluster.discovery.targets.map(\.labels) == [labels])
    #expect(cluster.discovery.targets.map(\.settings.interval) == [.seconds(1)])
  }

  @Test func `a ServiceMonitor's target has the operator's labels`() throws {
    var cluster = try SampleCluster()
    try cluster.add(
      .serviceMonitors,
      """
      metadata: {namespace: shop, name: all}
      spec: {selector: {}, targetLabels: [team], endpoints: [{port: stats}]}
      """)
    let labels: Labels = [
      "job": "web", "instance": "10.244.0.5:9100", "namespace": "shop", "service": "web",
      "pod": "web-1", "container": "exporter", "endpoint": "stats", "team": "a",
    ]
    #expect(cluster.discovery.targets.map(\.labels) == [labels])
  }

  @Test(arguments: [("", 0), ("any: true", 1), ("matchNames: [shop]", 1), ("matchNames: [b]", 0)])
  func `a PodMonitor selects other namespaces only through its namespaceSelector`(
    selector: String, count: Int
  ) throws {
    var cluster = try SampleCluster()
    try cluster.addPodMonitor("port: http", in: "other", spec: "namespaceSelector: {\(selector)}")
    #expect(cluster.discovery.targets.count == count)
  }

  @Test(arguments: [
    ("interval: 500ms", "interval is \"500ms\""), ("port: none", "port \"none\" not found"),
    ("scheme: ftp", "not a valid HTTP"), (#"path: "/a\r\nb""#, "not a valid HTTP"),
    ("relabelings: [{action: hashmod}]", "relabelings[0].action is hashmod"),
    ("metricRelabelings: [{action: drop, regex: '['}]", "metricRelabelings[0].regex"),
    ("relabelings: [{targetLabel: __address__, replacement: '192.0.2.1:80'}]", "is 192.0.2.1;"),
    (#"tlsConfig: {serverName: "a\nb"}"#, "contains a line break"),
  ])
  func `an invalid endpoint is reported and produces no target`(
    endpoint: String, expectedMessage: String
  ) throws {
    var cluster = try SampleCluster()
    try cluster.addPodMonitor(endpoint)
    #expect(cluster.discovery.urls == [])
    #expect(cluster.discovery.problems.map { $0.message.contains(expectedMessage) } == [true])
  }

  @Test(arguments: ["127.0.0.1", "169.254.1.1", "0.0.0.0"])
  func `a loopback, link-local or unspecified address produces no target`(address: String)
    throws
  {
    var cluster = try SampleCluster(serviceAnnotations: scrape)
    try cluster.addEndpoint(address)
    #expect(cluster.discovery.urls == [])
    #expect(cluster.discovery.problems.map(\.object) == ["Service shop/web"])
  }

  @Test func `an unsupported field is reported, and the target is scraped without it`() throws {
    var cluster = try SampleCluster()
    try cluster.addPodMonitor("port: http, bearerTokenFile: /token", spec: "labelLimit: 3")
    #expect(cluster.discovery.targets.map(\.settings.authorization) == [nil])
    let fields = cluster.discovery.problems.map { $0.message.prefix { $0 != " " } }
    #expect(fields == ["spec.labelLimit", "spec.podMetricsEndpoints[0].bearerTokenFile"])
  }

  @Test func `a target waits for its Secret`() throws {
    var cluster = try SampleCluster()
    try cluster.addPodMonitor("port: http, authorization: {credentials: {name: s, key: k}}")
    let path = "/api/v1/namespaces/shop/secrets?fieldSelector=metadata.name%3Ds"
    #expect(cluster.discovery.watchedPaths.contains(path))
    #expect(cluster.discovery.urls.isEmpty && cluster.discovery.problems.isEmpty)
    cluster.collections[path] = []
    #expect(
      cluster.discovery.problems.first?.message.hasSuffix("Secret s not found in namespace shop")
        == true)
    cluster.collections[path] = [["data": ["k": .string(Base64.encode("open\n"))]]]
    #expect(cluster.discovery.targets.map(\.settings.authorization) == ["Bearer open"])
  }

  @Test(arguments: [
    ("status_phase", #"phase="Running",} 1.0"#), ("status_phase", #"phase="Failed",} 0.0"#),
    ("container_status_restarts_total", #"container="main",} 3.0"#),
    ("container_status_waiting_reason", #"container="main",reason="a\"b",} 1.0"#),
    (
      "container_resource_requests",
      #"container="main",node="n1",resource="cpu",unit="core",} 0.25"#
    ),
  ])
  func `pod state metrics use the names of kube-state-metrics`(name: String, rest: String) throws {
    let page = StateMetrics.renderMetrics(of: ClusterObjects(try SampleCluster().collections)).text
    #expect(page.contains("kube_pod_\(name){namespace=\"shop\",pod=\"web-1\",\(rest)\n"))
  }
}
