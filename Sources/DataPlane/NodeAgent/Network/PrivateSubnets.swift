import Base
import Linux
import Netlink
import NodeAgentCore
import Objects

/// Connects a pod to private subnets.
///
/// Each subnet is a bridge in its own network namespace, so it changes no route of the host. Every
/// connected pod mounts that namespace in its sandbox, and the kernel removes the namespace when
/// its last mount is removed. Each bridge port is named after the pod's address, so the kernel also
/// rejects duplicate addresses.
struct PrivateSubnets {
  let pod: PodDirectory

  private static let filePrefix = "subnet_"
  private static let bridge = "bridge"
  private static let mtu: UInt32 = 1500

  /// Adds the interfaces `net0`, `net1` and so on. No subnet may contain one of `clusterAddresses`.
  func connectPod(_ spec: SandboxSpec, in network: String, clusterAddresses: [IPAddress])
    throws(HostOperationError)
  {
    for (index, request) in spec.privateAddresses.enumerated() {
      let subnet = request.subnet
      if let address = clusterAddresses.first(where: subnet.contains) {
        throw HostOperationError(
          "\(DockerCompatibility.privateSubnetConflict) \(subnet) contains the cluster address "
            + "\(address); choose another")
      }
      let subnetNamespace = try mountSubnetNamespace(
        named: "\(Self.filePrefix)\(spec.pod.namespace)_\(subnet.first)_\(subnet.prefixLength)")
      let isConnected = try mapErrnoToHostFailure(to: "connect to the subnet \(subnet)") {
        () throws(Errno) in
        try Self.addInterface("net\(index)", for: request, in: network, to: subnetNamespace)
      }
      guard isConnected else {
        throw HostOperationError(
          request.fixed.map { "the address \($0) is in use by another pod" }
            ?? "the subnet \(subnet) has no free address; use a larger subnet")
      }
    }
  }

  /// Removes the pod's subnet interfaces to free their addresses. `sandboxFiles` lists the names of
  /// the sandbox's files. The removal is explicit, because a container of another pod can keep the
  /// network namespace and its interfaces alive.
  static func disconnectPod(_ network: String, sandboxFiles: [String]) throws(Errno) {
    let count = sandboxFiles.count { $0.hasPrefix(bytes: filePrefix) }
    guard count > 0, Mounts.isMountPoint(network) else { return }
    for index in 0..<count { try removeInterface("net\(index)", in: network) }
  }

  /// Mounts the subnet's namespace in the sandbox, and returns the path.
  private func mountSubnetNamespace(named name: String) throws(HostOperationError) -> String {
    let (node, mountPath) = (NodeDirectory(containing: pod), "\(PodSandbox(pod).path)/\(name)")
    try withDirectoryLock(node.podsPath) { () throws(HostOperationError) in
      let paths = try node.listPodDirectories().map { "\(PodSandbox($0).path)/\(name)" }
      try mapErrnoToHostFailure(to: "mount \(mountPath)") { () throws(Errno) in
        try Mounts.removeTree(mountPath)
        guard let existing = paths.first(where: Mounts.isMountPoint) else {
          return try Namespaces.create(.network, at: mountPath)
        }
        try Files.open(mountPath, [.write, .create]).close()
        try Mounts.mount(existing, at: mountPath, [.bind])
      }
    }
    return mountPath
  }

  /// Returns false if all candidate addresses are in use.
  private static func addInterface(
    _ name: String, for request: PrivateAddressRequest, in network: String,
    to subnetNamespace: String
  ) throws(Errno) -> Bool {
    try removeInterface(name, in: network)
    var kernel = try NetlinkSocket.openRouteSocket(in: network)
    let peerNamespace = try Files.open(subnetNamespace, .read)
    defer { extendLifetime(peerNamespace) }
    for address in request.candidates {
      // Derive the MAC address from the IP address, so that the other pods' ARP caches stay valid
      // when the pod is replaced.
      let id = CRC32C.checksum(Bytes(address.octets))
      let hardwareAddress = [0x02, 0x42] + IPAddress(.v4, bits: UInt128(id)).octets
      do throws(Errno) {
        try kernel.sendRequests([
          NetworkLink.addVethRequest(
            named: name, hardwareAddress: hardwareAddress, mtu: mtu, peer: "port\(id)",
            peerNamespace: peerNamespace.rawValue)
        ])
      } catch .exists {
        continue
      }
      try addToBridge("port\(id)", in: subnetNamespace)
      try Namespaces.withNamespace(network: network) { () throws(Errno) in
        try IPSysctls.setIPv6(address.family == .v6, onLink: name)
      }
      let index = try kernel.existingLink(named: name).index
      try kernel.sendRequests([
        NetworkLink.linkUpRequest(index: index),
        NetworkLink.addAddressRequest(
          address, prefixLength: request.subnet.prefixLength, scope: .global, index: index),
      ])
      return true
    }
    return false
  }

  private static func addToBridge(_ name: String, in subnetNamespace: String) throws(Errno) {
    var kernel = try NetlinkSocket.openRouteSocket(in: subnetNamespace)
    try ignoringErrno(.exists) { () throws(Errno) in
      try kernel.sendRequests([
        NetworkLink.addBridgeRequest(
          named: bridge, hardwareAddress: PodLink.gatewayHardwareAddress, mtu: mtu)
      ])
    }
    let master = try kernel.existingLink(named: bridge).index
    let port = try kernel.existingLink(named: name).index
    try kernel.sendRequests([
      NetworkLink.linkUpRequest(index: master),
      NetworkLink.joinBridgeRequest(index: port, bridge: master),
      NetworkLink.linkUpRequest(index: port),
    ])
  }

  private static func removeInterface(_ name: String, in network: String) throws(Errno) {
    var kernel = try NetlinkSocket.openRouteSocket(in: network)
    try ignoringErrno(.noDevice) { () throws(Errno) in
      try kernel.sendRequests([NetworkLink.deleteRequest(named: name)])
    }
  }
}
