import Base
import JSON
import MonitoringCore

/// A test cluster with the pod `shop/web-1` behind the Service `shop/web`. Tests can add more
/// objects.
struct SampleCluster {
  var collections: [String: [JSONValue]] = [:]

  init(podAnnotations: String = "", serviceAnnotations: String = "", phase: String = "Running")
    throws
  {
    try add(
      .pods,
      """
      metadata:
        {namespace: shop, name: web-1, labels: {app.io/name: web}, annotations: {\(podAnnotations)}}
      spec:
        nodeName: n1
        containers:
        - name: main
          ports: [{name: http, containerPort: 80}, {containerPort: 53, protocol: UDP}]
          resources: {requests: {cpu: 250m, memory: 1Mi}}
        - {name: exporter, ports: [{name: metrics, containerPort: 9100}]}
      status:
        podIP: 10.244.0.5
        phase: \(phase)
        containerStatuses: [{name: main, restartCount: 3, state: {waiting: {reason: 'a"b'}}}]
      """)
    try add(
      .services,
      "metadata: {namespace: shop, name: web, labels: {team: a}, annotations: {\(serviceAnnotations)}}"
    )
    try addEndpoint("10.244.0.5")
    try addEndpoint("fd00::5", family: "IPv6")
  }

  var discovery: TargetDiscovery {
    TargetDiscovery(ClusterObjects(collections), interval: .seconds(30))
  }

  mutating func add(_ collection: ClusterObjects.Collection, _ yaml: String) throws {
    collections[collection.rawValue, default: []] += try YAMLDocument.documents(in: Bytes(yaml))
      .map(\.value)
  }

  mutating func addEndpoint(_ address: String, family: String = "IPv4") throws {
    try add(
      .endpointSlices,
      """
      metadata: {namespace: shop, labels: {kubernetes.io/service-name: web}}
      addressType: \(family)
      ports: [{name: web, port: 80}, {name: stats, port: 9100}]
      endpoints: [{addresses: ["\(address)"], targetRef: {kind: Pod, name: web-1}}]
      """)
  }

  mutating func addPodMonitor(_ endpoint: String, in namespace: String = "shop", spec: String = "")
    throws
  {
    try add(
      .podMonitors,
      """
      metadata: {namespace: \(namespace), name: all}
      spec: {selector: {matchLabels: {app.io/name: web}}, podMetricsEndpoints: [{\(endpoint)}], \(spec)}
      """)
  }
}
