import ClusterCore
import Linux
import NodeAgent
import NodeAgentCore
import NodeNetwork

extension ClusterNetwork {
  var bridge: NodeBridge? { bridgeLayout.map { NodeBridge($0) } }

  /// Returns whether any part of the network exists in the kernel, which is true from `create`
  /// until `remove` or a reboot.
  func exists() throws -> Bool {
    try Mounts.isMountPoint(directory.hostNamespace) || bridge?.lookUpOwner() == .thisCluster
  }

  /// Creates the missing parts of the network.
  func create() throws(HostOperationError) {
    guard let bridge else { return }
    try bridge.addToHostFilter()
    try bridge.create(excluding: podRanges + serviceRanges)
    try bridge.mountHostNamespace(at: directory.hostNamespace)
    for site in networkNamespaces {
      if let namespace = site.namespace { try bridge.connect(node: site.index, at: namespace) }
    }
  }

  /// Restores outbound connectivity for the additional nodes. Returns whether it was missing.
  func restoreEgress() throws(HostOperationError) -> Bool {
    try bridge?.restoreNAT(excluding: podRanges + serviceRanges) == true
  }

  /// Stops haproxy and BIRD in each network namespace. The proxies must have exited.
  private func stopDaemons() throws {
    for namespacePath in networkNamespaces.compactMap(\.namespace)
    where Mounts.isMountPoint(namespacePath) {
      try Namespaces.withNamespace(network: namespacePath, IngressServer.removeHAProxy)
      try Namespaces.withNamespace(network: namespacePath) {
        Result(catching: BGPSpeaker.stopAndRemoveFiles)
      }.get()
    }
    // Another cluster may have taken over the host's network since this one ran.
    if try bridge == nil || exists() && bridge?.lookUpOwner() != .anotherCluster {
      try IngressServer.removeHAProxy()
      try BGPSpeaker.stopAndRemoveFiles()
    }
  }

  /// Removes the network and everything that its proxies created. The proxies must have exited.
  func remove() throws {
    try stopDaemons()
    guard let bridge else {
      return networkNamespaces.isEmpty ? () : try ProxyKernelWriter.removeAllKernelState()
    }
    if try exists(), try bridge.lookUpOwner() != .anotherCluster {
      // The rules and routes of the additional nodes are deleted with their namespaces.
      try ProxyKernelWriter.removeAllKernelState()
      for site in networkNamespaces.dropFirst() { try bridge.disconnect(node: site.index) }
      try bridge.remove()
    }
    try bridge.removeFromHostFilter()
    for namespacePath in networkNamespaces.compactMap(\.namespace) {
      if Mounts.isMountPoint(namespacePath) {
        // The host filter has files, which would outlast the namespace.
        try Namespaces.withNamespace(network: namespacePath) {
          Result(catching: ProxyKernelWriter.removeFromHostFilter)
        }.get()
      }
      try Mounts.removeTree(namespacePath)
    }
    try Mounts.removeTree(directory.hostNamespace)
  }
}
