import Base
import Linux
public import NodeNetworkCore

extension NodeDirectory {
  /// Returns the pods that are connected to the pod network, by UID. Unreadable pods are omitted.
  public func connectedPods(withListeningPorts: Bool) -> [String: LocalPod] {
    var found: [String: LocalPod] = [:]
    for pod in (try? listPodDirectories()) ?? [] {
      guard let namespace = try? PodNetwork.networkNamespacePath(of: pod) else { continue }
      var local = LocalPod(addresses: PodNetwork.addresses(of: pod).compactMap { IPAddress($0) })
      if withListeningPorts {
        local.listeningPorts = (try? Self.listeningPorts(in: namespace)) ?? [:]
      }
      found[pod.uid] = local
    }
    return found
  }

  private static func listeningPorts(in namespace: String) throws(Errno)
    -> [IPProtocol: Set<UInt16>]
  {
    try Namespaces.withNamespace(network: namespace) { () throws(Errno) in
      var ports: [IPProtocol: Set<UInt16>] = [:]
      for transport in [IPProtocol.tcp, .udp] {
        ports[transport] = Set(
          try NetworkDiagnosticRunner.listeningEndpoints(of: transport).map(\.port))
      }
      return ports
    }
  }
}
