import AddOnBundles
import Base
import ClusterCore
import CommandKit

extension ClusterPlan {
  /// Says where the cluster's components serve their metrics, under kube-prometheus' job names.
  func monitoredComponents(in folder: ClusterDirectory) -> AddOnContext.Components {
    var found = AddOnContext.Components()
    let own = membership?.host.address ?? .loopback
    let stores = members.map { $0.clientURL(at: own) } + otherEndpoints
    found.targets = stores.map { "kube-etcd=\($0)" }
    found.targets += apiEndpoints(from: own).map { "apiserver=https://\($0)" }
    if membership == nil {
      for site in activeNetwork(in: folder)?.sites ?? [] {
        found.targets += ["kube-proxy=\(site.proxy.health)", "coredns=\(site.nameServer.health)"]
      }
    } else {
      found.nodeTargets = relayedPages
    }
    if membership == nil || nodes.isEmpty {
      found.targets += components.map { "kube-\($0.role.rawValue)=127.0.0.1:\($0.metricsPort)" }
    }
    let servers = apiEndpoints(from: outerAddress(in: folder) ?? own).map {
      IPRange(only: $0.address)
    }
    found.clientRanges = (clusterRanges + servers).map(\.description)
    return found
  }

  /// On several hosts these components serve only their own loopback, so the agents relay them.
  private var relayedPages: [String] {
    let ofControlHosts = ClusterComponent.Role.allCases.map {
      "kube-\($0.rawValue)=/metrics/\($0.rawValue),node-role.kubernetes.io/control-plane"
    }
    return ofControlHosts
      + (network.isOn ? ["kube-proxy=/metrics/proxy", "coredns=/metrics/dns"] : [])
  }
}
