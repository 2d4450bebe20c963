import Base
import ClusterCore
import CommandKit
import Cryptography
import EventLoop
import Linux
import Netlink

/// The API virtual IP on this host's network interface.
struct APIVirtualIP {
  let address: IPv4Address
  let hostAddress: IPv4Address

  /// Fails for a host that cannot hold the virtual IP.
  init?(_ membership: HostMembership) {
    guard let address = membership.apiAddress, membership.host.roles.contains(.controlPlane) else {
      return nil
    }
    (self.address, hostAddress) = (address, membership.host.address)
  }

  var isAssigned: Bool { get throws(Errno) { try LinkAddress.find(address) != nil } }

  /// Adds the address to the host's interface if it is missing, and optionally announces it by ARP.
  func assign(announces: Bool) throws(Errno) {
    let link = try NetworkLink.findByAddress(hostAddress)
    if try !isAssigned {
      var kernel = try NetlinkSocket(.route)
      try kernel.sendRequests([
        NetworkLink.addAddressRequest(
          .v4(address), prefixLength: 32, scope: .global, index: link.index)
      ])
    }
    if announces { try link.sendGratuitousARP(address) }
  }

  func release() throws(Errno) {
    guard let entry = try LinkAddress.find(address) else { return }
    var kernel = try NetlinkSocket(.route)
    try kernel.sendRequests([NetworkLink.removeAddressRequest(entry)])
  }
}

/// Performs the effects of `VirtualIPCore`. Its heartbeats (claims) are sent over UDP, encrypted
/// with the key that control plane hosts share.
///
/// It has its own thread, because the host agent blocks on file locks and disk syncs. After a
/// second without claims, another host takes over the address, which resets all client connections.
final class VirtualIPElector {
  private let host: CoreHost<VirtualIPCore>
  private let virtualIP: APIVirtualIP
  private let key: SymmetricKey
  private let loop: EventLoop
  private let logger: Logger
  private let probe: ReadinessProbe
  private let server: ClusterAPIServer
  private var port: UDPPort?
  private var detector: AddressConflictDetector?
  private var addressFailure: Errno?
  private var detectorFailure: Errno?

  private static let context = Bytes("claim")

  /// Updates the addresses of the other control plane hosts. Any thread may call it.
  typealias PeerUpdate = @Sendable ([IPv4Address]) -> Void

  /// Runs the election until the process exits. Returns nil if this host cannot hold the address.
  static func start(_ plan: ClusterPlan, directory: ClusterDirectory, logger: Logger) throws
    -> PeerUpdate?
  {
    guard let virtualIP = plan.membership.flatMap(APIVirtualIP.init) else { return nil }
    let elector = try VirtualIPElector(of: virtualIP, plan, directory: directory, logger: logger)
    let (loop, host) = (elector.loop, LoopBound(elector.host, on: elector.loop))
    try Thread.start(name: "api-address") { loop.run() }
    return { peers in loop.submit { host.value.enqueue(.peers(peers)) } }
  }

  private init(
    of virtualIP: APIVirtualIP, _ plan: ClusterPlan, directory: ClusterDirectory, logger: Logger
  ) throws {
    (self.virtualIP, self.logger, server) = (virtualIP, logger, plan.apiServers[0])
    loop = try EventLoop()
    probe = try ReadinessProbe(plan: plan, directory: directory, loop: loop)
    key = try .requireClusterKey(in: directory)
    let core = VirtualIPCore(
      localAddress: virtualIP.hostAddress,
      peers: plan.otherServers(with: .controlPlane).map(\.address),
      isHolder: try virtualIP.isAssigned, now: Machine.now())
    host = CoreHost(core, on: loop)
    port = try UDPPort(
      try DatagramSocket.bind(to: Self.endpoint(virtualIP.hostAddress)), loop: loop
    ) { [self] in
      if case .success(let (bytes, _)) = $0 { receive(bytes) }
    }
    host.setEffectHandler { [self] in perform($0) }
    host.enqueue(.tick)
  }

  private static func endpoint(_ host: IPv4Address) -> SocketAddress {
    SocketAddress(.v4(host.bits), port: HostMembership.hostAgentPort)
  }

  private func receive(_ datagram: Bytes) {
    let fields = key.open(datagram, context: Self.context)?.text.split(byte: " ") ?? []
    guard fields.count == 2, let holder = IPv4Address(String(fields[0])) else { return }
    host.enqueue(.claim(.init(holder: holder, isReady: fields[1] == "ready")))
  }

  private func perform(_ effect: VirtualIPCore.Effect) {
    switch effect {
    case .logChange(let isHolder):
      let verb = isHolder ? "acquiring" : "releasing"
      logger.info("\(verb) the API virtual IP", ["address": virtualIP.address])
    case .syncAddress(let isHolder, let announces):
      syncAddress(isHolder: isHolder, announces: announces)
    case .send(let claim, let peers):
      let text = "\(claim.holder) \(claim.isReady ? "ready" : "unready")"
      let sealed = key.seal(Bytes(text), context: Self.context)
      // Send errors are ignored, because an unreachable host notices the missing claims itself.
      for peer in peers { try? port?.send(sealed, to: Self.endpoint(peer)) }
    case .probeAPIServer(let checksStore): probeAPIServer(checksStore: checksStore)
    case .monitorARP: updateConflictDetector()
    case .probeARP: detector?.probe()
    case .wake(let due): host.scheduleTick(at: due)
    }
  }

  private func syncAddress(isHolder: Bool, announces: Bool) {
    do throws(Errno) {
      if isHolder { try virtualIP.assign(announces: announces) } else { try virtualIP.release() }
      addressFailure = nil
    } catch {
      guard exchange(&addressFailure, with: error) != error else { return }
      logger.error(
        isHolder
          ? "failed to add the API server's virtual IP to this host"
          : "failed to remove the API server's virtual IP from this host", ["error": error])
    }
  }

  private func probeAPIServer(checksStore: Bool) {
    let host = LoopBound(host, on: loop)
    Task(executorPreference: loop) { [probe, server, loop] in
      // Use a new connection for some checks, to detect a server that responds only on existing
      // connections.
      let isServing = await (checksStore ? probe : probe.persistent).readiness(of: server) == .ready
      let hasStore =
        isServing && checksStore
        ? await probe.persistent.readiness(of: server, check: "/etcd") == .ready : false
      loop.submit { host.value.enqueue(.probed(isServing: isServing, hasStore: hasStore)) }
    }
  }

  /// Recreates the detector if the host's network interface was recreated.
  private func updateConflictDetector() {
    do throws(Errno) {
      let (link, current) = (try NetworkLink.findByAddress(virtualIP.hostAddress), detector?.link)
      if link.index == current?.index, link.hardwareAddress == current?.hardwareAddress { return }
      detector.take()?.close()
      guard link.hardwareAddress.count == 6 else { return }
      detector = try AddressConflictDetector([virtualIP.address], on: link, loop: loop) {
        [host] _ in
        host.enqueue(.conflict)
      }
      detectorFailure = nil
    } catch {
      guard exchange(&detectorFailure, with: error) != error else { return }
      logger.warn("failed to monitor ARP packets for the API virtual IP", ["error": error])
    }
  }
}
