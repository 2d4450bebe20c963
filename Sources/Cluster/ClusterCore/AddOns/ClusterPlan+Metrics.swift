import AddOnBundles
import Base

extension ClusterPlan {
  /// Returns the metrics endpoints of the cluster's components, under the job names of
  /// kube-prometheus.
  func monitoredComponents(in directory: ClusterDirectory) -> AddOnContext.ComponentAddresses {
    var monitored = AddOnContext.ComponentAddresses()
    let hostAddress = membership?.host.address ?? .loopback
    let stores = members.map { $0.clientURL(at: hostAddress) } + otherEndpoints
    monitored.targets = stores.map { "kube-etcd=\($0)" }
    monitored.targets += apiEndpoints(from: hostAddress).map { "apiserver=https://\($0)" }
    if membership == nil {
      monitored.hostMetricsNode = nodes.first
      let sites = activeNetwork(in: directory)?.networkNamespaces ?? []
      monitored.targets += sites.map { "coredns=\($0.nameServer.health)" }
      // The proxy's own port omits the Ingress metrics.
      if !sites.isEmpty { monitored.nodeTargets = ["kube-proxy=/metrics/proxy"] }
    } else {
      monitored.nodeTargets = relayedMetricsTargets
    }
    if membership == nil || nodes.isEmpty {
      monitored.targets += components.map { "kube-\($0.role.rawValue)=127.0.0.1:\($0.metricsPort)" }
    }
    let servers = apiEndpoints(from: routableAddress(in: directory) ?? hostAddress).map {
      IPRange(only: $0.address)
    }
    monitored.clientRanges = (clusterRanges + servers).map(\.description)
    return monitored
  }

  /// In a multi-host cluster, these components listen only on loopback, so the agents relay their
  /// metrics.
  private var relayedMetricsTargets: [String] {
    let controlPlaneTargets = ClusterComponent.Role.allCases.map {
      "kube-\($0.rawValue)=/metrics/\($0.rawValue),node-role.kubernetes.io/control-plane"
    }
    return controlPlaneTargets
      + (network.isOn ? ["kube-proxy=/metrics/proxy", "coredns=/metrics/dns"] : [])
  }
}
