import AddOnBundles
import Base
import ClusterCore
import CommandKit

extension ClusterPlan {
  /// Says where the cluster's components serve their metrics, under kube-prometheus' job names.
  func monitoredComponents(in directory: ClusterDirectory) -> AddOnContext.Components {
    var monitored = AddOnContext.Components()
    let hostAddress = membership?.host.address ?? .loopback
    let stores = members.map { $0.clientURL(at: hostAddress) } + otherEndpoints
    monitored.targets = stores.map { "kube-etcd=\($0)" }
    monitored.targets += apiEndpoints(from: hostAddress).map { "apiserver=https://\($0)" }
    if membership == nil {
      for site in activeNetwork(in: directory)?.sites ?? [] {
        monitored.targets += [
          "kube-proxy=\(site.proxy.health)", "coredns=\(site.nameServer.health)",
        ]
      }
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

  /// On several hosts these components serve only their own loopback, so the agents relay them.
  private var relayedMetricsTargets: [String] {
    let controlPlaneTargets = ClusterComponent.Role.allCases.map {
      "kube-\($0.rawValue)=/metrics/\($0.rawValue),node-role.kubernetes.io/control-plane"
    }
    return controlPlaneTargets
      + (network.isOn ? ["kube-proxy=/metrics/proxy", "coredns=/metrics/dns"] : [])
  }
}
