public import Base
public import Linux
import Netlink
public import NodeAgentCore

/// The two test pods with which a node checks the pod network periodically. All calls block.
///
/// They have the first and the last address of the node's range, which no pod gets. The other nodes
/// therefore know the server's address without a lookup.
public final class NetworkCheckPods: Sendable {
  public let client: TestPod
  public let server: TestPod
  private let namespace: String

  public static let port: UInt16 = 10_260
  private static let linkNames = ["server", "client"].map { PodLink.namePrefix + "-" + $0 }
  /// Larger than a jumbo frame, so that the response reveals a wrong MTU.
  private static let paddingBytes = 10_000

  public static func serverAddress(in range: IPRange) -> IPAddress { range.first }

  /// Creates the pods in the calling thread's network namespace. They exist until this object is
  /// released or the process exits.
  public init(_ settings: NetworkSettings, directory: String) throws(HostOperationError) {
    try Self.removeLinks()
    let range = settings.families[0].podRange
    let router = NodeRouter(settings, nodeDirectory: directory)
    let hostBits = (UInt32(1) << UInt32(32 - max(range.prefixLength, 1))) - 1
    func pod(_ link: String, at address: IPAddress) throws(HostOperationError) -> TestPod {
      try mapErrnoToHostFailure(to: "create a test pod") { () throws(Errno) in
        let pod = try TestPod(mountPoint: directory + "/probe-namespace", addresses: [address])
        try router.connect(
          PodLink(name: link, podInterface: PodLink.defaultPodInterface, ports: []),
          to: pod.namespacePath, at: address)
        return pod
      }
    }
    server = try pod(Self.linkNames[0], at: Self.serverAddress(in: range))
    client = try pod(Self.linkNames[1], at: range.last)
    namespace = server.namespacePath
    // Rate-limit connections from ordinary pods, so that they cannot keep the listener busy.
    let (mask, table) = (IPv4Address(bits: hostBits), NFTable(name: "probe", family: .v4))
    let script = """
      table ip probe {
        chain input {
          type filter hook input priority filter
          ip saddr \(settings.families[0].clusterRange) ip saddr & \(mask) != \(mask) \
      tcp flags syn limit rate over 10/second drop
        }
      }

      """
    try mapErrnoToHostFailure(to: "enter a test pod") { [namespace] () throws(Errno) in
      try Namespaces.withNamespace(network: namespace) {
        Result { () throws(HostOperationError) in try table.loadScript(script) }
      }
    }.get()
  }

  /// Whether the calling thread's network namespace has the pods' links.
  public static var exist: Bool {
    guard var kernel = try? NetlinkSocket(.route) else { return false }
    for name in linkNames where (try? kernel.link(named: name)) == nil { return false }
    return true
  }

  /// Whether the links are up and have their routes. A network manager may have changed them.
  public var isIntact: Bool {
    guard var kernel = try? NetlinkSocket(.route) else { return false }
    for (name, pod) in zip(Self.linkNames, [server, client]) {
      guard let link = try? kernel.link(named: name), link.isUp,
        (try? VethPair.restoreRoute(to: pod.addresses[0], link: link)) != nil
      else { return false }
    }
    return true
  }

  /// Deletes the links. The kernel would do that only some time after their process has exited.
  public static func removeLinks() throws(HostOperationError) {
    for name in linkNames {
      try mapErrnoToHostFailure(to: "remove the veth pair \(name)") { () throws(Errno) in
        try NetlinkSocket.removeLink(named: name)
      }
    }
  }

  public func listen() throws(Errno) -> Socket {
    try Namespaces.withNamespace(network: namespace) { () throws(Errno) in
      try Socket.listen(on: SocketAddress(SocketHost(server.addresses[0]), port: Self.port))
    }
  }

  /// Sends the node's Ingress ports in a small packet, and then large packets.
  public static func respond(on connection: borrowing Socket, ingressPorts: [UInt16]) {
    let line = ingressPorts.map(String.init).joined(separator: " ") + "\n"
    for part in [Bytes(line), Bytes([UInt8](repeating: 32, count: paddingBytes))] {
      _ = try? connection.descriptor.writeSome(part)
    }
  }

  /// Connects to a node's server from `pod`, or else from the calling thread's namespace. Returns
  /// that node's Ingress ports, or nil if the connection works but the server is too busy.
  public static func requestIngressPorts(_ address: IPAddress, from pod: TestPod?)
    throws(HostOperationError) -> [UInt16]?
  {
    let endpoint = IPEndpoint(address, port: port)
    var response: [UInt8] = []
    do throws(Errno) {
      let socket =
        if let pod { try pod.openConnection(to: endpoint) } else {
          try NetworkDiagnosticRunner.connect(to: endpoint)
        }
      while response.count < 2 * paddingBytes,
        try TestPod.wait(for: .readable, on: socket.rawValue) != nil
      {
        let part = try socket.descriptor.read(2 * paddingBytes)
        if part.isEmpty { break }
        response += part.array
      }
    } catch {
      throw HostOperationError(error.description.lowercased())
    }
    guard let end = response.firstIndex(of: 10) else { return nil }
    guard response.count - end > paddingBytes else {
      throw HostOperationError(
        "small packets arrive, but large packets are lost; lower the hosts' MTU")
    }
    return String(decoding: response[..<end], as: UTF8.self).split(byte: " ")
      .compactMap { UInt16($0) }
  }
}
