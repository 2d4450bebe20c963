import Base
public import JSON
import KubeClientCore
import Objects

// Each published port has a fixed host port, a host port that the node allocates for each replica,
// or a node port.
extension Service {
  /// Returns whether the node allocates the host port. Stored workloads without a stable identity
  /// keep their node port or the first port of their range.
  func isAllocatedByNode(_ port: ComposePort) -> Bool {
    guard port.published == nil else { return port.isRange && hasStableIdentity }
    // A node port cannot be restricted to one address.
    return port.hostAddress != nil || hasStableIdentity && !prefersNodePorts
  }

  /// The value of `DockerCompatibility.hostPortsVariable`, or nil if the service needs none.
  var hostPortRequests: String? {
    DockerCompatibility.PortBinding.text(of: ports.filter(isAllocatedByNode).map(\.binding))
      .nonEmpty
  }

  /// Returns an error if a port has a host IP but no host port, for the cases in which no node
  /// allocates one.
  func missingHostPortError(advice: String) -> ComposeFinding? {
    let addresses = ports.filter { $0.published == nil }.compactMap(\.hostAddress)
    guard let address = addresses.first else { return nil }
    return field["ports"]?.unsupportedError("host IP \(address) without a host port; \(advice)")
  }

  /// Returns an error if several replicas would all use the first port of a range.
  public func sharedHostPortError(advice: String) -> ComposeFinding? {
    guard replicas > 1,
      let number = ports.first(where: { $0.isRange && !isAllocatedByNode($0) })?.published
    else { return nil }
    return field["ports"]?.error("all replicas would use host port \(number); \(advice)")
  }
}

extension ProjectTranslation {
  /// Returns a pod with which the server can check whether the service may have host ports instead
  /// of node ports, or nil if it has no port for which both are possible.
  public func hostPortTrialPod(of service: Service) -> JSONValue? {
    guard service.ports.contains(where: { $0.published == nil && $0.hostAddress == nil }) else {
      return .none
    }
    var allocating = service
    (allocating.hasStableIdentity, allocating.prefersNodePorts) = (true, false)
    return APIObjectReference("v1", "Pod", namespace: namespace, name: service.objectName)
      .makeObject(podTemplate(of: allocating))
  }
}
