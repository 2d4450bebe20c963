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

  /// Removes the network and everything that its proxies created. The proxies must have exited.
  func remove() throws {
    let mounted = networkNamespaces.filter { $0.namespace.map(Mounts.isMountPoint) == true }
    // Another cluster may have taken over the host's network since this one ran.
    let ownsHost = try bridge == nil || exists() && bridge?.lookUpOwner() != .anotherCluster
    for site in mounted { try site.enter(Self.stopDaemons) }
    if ownsHost { try Self.stopDaemons() }
    guard let bridge else {
      return networkNamespaces.isEmpty ? () : try ProxyKernelWriter.removeAllKernelState()
    }
    if ownsHost {
      // The rules and routes of the additional nodes are deleted with their namespaces.
      try ProxyKernelWriter.removeAllKernelState()
      for site in networkNamespaces.dropFirst() { try bridge.disconnect(node: site.index) }
      try bridge.remove()
    }
    try bridge.removeFromHostFilter()
    // The host filter has files, which would outlast the namespace.
    for site in mounted { try site.enter { try ProxyKernelWriter.removeFromHostFilter() } }
    for path in networkNamespaces.compactMap(\.namespace) { try Mounts.removeTree(path) }
    try Mounts.removeTree(directory.hostNamespace)
  }

  private static func stopDaemons() throws {
    try IngressServer.removeHAProxy()
    try BGPSpeaker.stopAndRemoveFiles()
  }
}

extension ClusterNetwork.NodeNetworkNamespace {
  /// Runs `body` with the calling thread in this namespace.
  func enter<Value>(_ body: () throws -> Value) throws -> Value {
    guard let namespace else { return try body() }
    return try Namespaces.withNamespace(network: namespace) { Result(catching: body) }.get()
  }
}
