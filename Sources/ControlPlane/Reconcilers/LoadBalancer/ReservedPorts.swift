import Base
import JSON
import NetworkModel
import Objects
import ReconcilerKit

/// The ports on the nodes' addresses that a Service must not use, because the cluster needs them.
public enum ReservedPorts {
  /// Each control plane host lists the TCP ports of its processes in a ConfigMap with this name
  /// prefix.
  public static let namePrefix = "host-ports."
  public static let namespace = "kube-system"

  /// The ports that are the same on all hosts, and the defaults of manually started components.
  private static let fixed: [String: String] = [
    "22/TCP": "SSH", "179/TCP": "BGP", "2379/TCP": "the store", "2380/TCP": "the store",
    "6443/TCP": "the API server", "10250/TCP": "the node agent", "2381/TCP": "the store",
    "6444/TCP": "Keelson", "6444/UDP": "Keelson", "8472/UDP": "VXLAN", "51871/UDP": "WireGuard",
    "9153/TCP": "the DNS server", "10249/TCP": "the Service proxy",
    "10256/TCP": "the Service proxy",
  ]

  static func isReservationConfigMap(_ key: ObjectKey) -> Bool {
    key.kind == .configMap && key.namespace == namespace && key.name.hasPrefix(bytes: namePrefix)
  }

  /// Returns the name of the process that uses each port, with keys such as `80/TCP`.
  static func ownersByPort(in view: ClusterView) -> [String: String] {
    var users = fixed
    for list in view.objects(.configMap, in: namespace)
    where list.objectKey.map(isReservationConfigMap) == true {
      for (port, process) in CoreV1.ConfigMap(list).data.entries {
        users["\(port)/TCP"] = "the Keelson process \(process)"
      }
    }
    let api = view[ObjectKey(.service, namespace: "default", name: "kubernetes")]
    if let api, case .int(let port) = CoreV1.Service(api).spec.ports.first?.targetPort {
      users["\(port)/TCP"] = "the API server"
    }
    for node in view.objects(.node) {
      users["\(CoreV1.Node(node).status.daemonEndpoints.kubeletEndpoint.Port)/TCP"] =
        "the node agent"
      let stored = NodeIngressRecords.storedRecords(for: node.meta.name, in: view)
      guard let record = stored.first?.record else { continue }
      let ports = IngressRecord(.object(record.json)).ports
      for port in [ports.http, ports.https] { users["\(port)/TCP"] = "the ingress controller" }
    }
    return users
  }
}
