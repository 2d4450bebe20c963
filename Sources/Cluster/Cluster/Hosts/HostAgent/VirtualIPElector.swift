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
  private let hostAddress: IPv4Address

  /// Fails for a host that cannot hold the virtual IP.
  init?(_ membership: HostMembership) {
    guard let address = membership.apiAddress, membership.host.roles.contains(.controlPlane) else {
      return nil
    }
    (self.address, hostAddress) = (address, membership.host.address)
  }

  var isAssigned: Bool {
    get throws(Errno) { try linkAddress() != nil }
  }

  func hostLink() throws(Errno) -> NetworkLink { try .findByAddress(hostAddress) }

  /// Adds the address to the host's interface if it is missing, and optionally announces it by ARP.
  func assign(announces: Bool) throws(Errno) {
    let link = try hostLink()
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
    guard let entry = try linkAddress() else { return }
    var kernel = try NetlinkSocket(.route)
    try kernel.sendRequests([NetworkLink.removeAddressRequest(entry)])
  }

  private func linkAddress() throws(Errno) -> LinkAddress? {
    var kernel = try NetlinkSocket(.route)
    return try kernel.addresses(.v4).first { $0.address == .v4(address) }
  }
}

/// Runs the `VirtualIPElection` for the API virtual IP. Its heartbeats (claims) are sent over UDP,
/// encrypted with the key that control plane hosts share.
///
/// It has its own thread, because the host agent blocks on file locks and disk syncs. After a
/// second without claims, another host takes over the address, which resets all client connections.
final class VirtualIPElector {
  /// The other control plane hosts.
  private var peers: [IPv4Address]
  private let virtualIP: APIVirtualIP
  private let key: SymmetricKey
  private let loop: EventLoop
  private let logger: Logger
  private let probe: ReadinessProbe
  private let server: ClusterAPIServer
  private var election: VirtualIPElection
  private var port: UDPPort?
  private var detector: AddressConflictDetector?
  private var isReady: Bool
  private var isProbing = false
  /// The last time at which the API server could reach the store.
  private var lastStoreContact = Machine.now()
  /// The number of ticks since the address was last acquired or released.
  private var ticks = 0
  private var lastError: Errno?
  private var detectorFailure: Errno?

  private static let context = Bytes("claim")
  /// The number of ticks between API server probes, and between ARP announcements.
  private static let ticksPerProbe = 5
  private static let ticksPerLinkCheck = 50
  /// How long an API server that cannot reach the store still counts as ready. It is longer than a
  /// leader election.
  private static let storeGracePeriod = Duration.seconds(8)

  /// Updates the addresses of the other control plane hosts. Any thread may call it.
  typealias PeerUpdate = @Sendable ([IPv4Address]) -> Void

  /// Returns nil for a host that cannot hold the virtual IP.
  static func start(_ plan: ClusterPlan, directory: ClusterDirectory, logger: Logger) throws
    -> PeerUpdate?
  {
    let loop = try EventLoop()
    guard let address = try VirtualIPElector(plan, directory: directory, loop: loop, logger: logger)
    else {
      return nil
    }
    let bound = LoopBound(address, on: loop)
    try Thread.start(name: "api-address") { loop.run() }
    return { peers in loop.submit { bound.value.peers = peers } }
  }

  private init?(_ plan: ClusterPlan, directory: ClusterDirectory, loop: EventLoop, logger: Logger)
    throws
  {
    guard let membership = plan.membership, let virtualIP = APIVirtualIP(membership) else {
      return nil
    }
    let hostAddress = membership.host.address
    probe = try ReadinessProbe(plan: plan, directory: directory, loop: loop)
    server = plan.apiServers[0]
    (self.virtualIP, self.loop, self.logger) = (virtualIP, loop, logger)
    key = try .requireClusterKey(in: directory)
    peers = plan.otherServers(with: .controlPlane).map(\.address)
    // Keep the address across a restart of the host agent, so that clients stay connected.
    isReady = try virtualIP.isAssigned
    election = VirtualIPElection(localAddress: hostAddress, isHolder: isReady, now: Machine.now())
    port = try UDPPort(try DatagramSocket.bind(to: Self.socketAddress(hostAddress)), loop: loop) {
      [weak self] in
      if case .success(let (bytes, _)) = $0 { self?.receive(bytes) }
    }
    _ = loop.scheduleRepeating(every: VirtualIPElection.interval) { [self] in tick() }
  }

  private static func socketAddress(_ host: IPv4Address) -> SocketAddress {
    SocketAddress(.v4(host.bits), port: HostMembership.hostAgentPort)
  }

  private func receive(_ datagram: Bytes) {
    let fields = key.open(datagram, context: Self.context)?.text.split(byte: " ") ?? []
    guard fields.count == 2, let holder = IPv4Address(String(fields[0])) else { return }
    updateElection {
      $0.receive(.init(holder: holder, isReady: fields[1] == "ready"), now: Machine.now())
    }
  }

  private func tick() {
    var claim: VirtualIPElection.HolderAnnouncement?
    updateElection { [isReady, peers] in
      claim = $0.tick(isReady: isReady, others: peers, now: Machine.now())
    }
    if let claim { send(claim) }
    // A gratuitous ARP packet may be lost, so the first ones are sent on every tick.
    if ticks < Self.ticksPerProbe || ticks.isMultiple(of: Self.ticksPerProbe) { syncAddress() }
    if !isReady || election.hasConflict || ticks.isMultiple(of: Self.ticksPerProbe) {
      probeAPIServer()
    }
    if ticks.isMultiple(of: Self.ticksPerLinkCheck) { updateConflictDetector() }
    if election.needsARPProbe { detector?.probe() }
    ticks += 1
  }

  /// Recreates the detector if the host's network interface was recreated.
  private func updateConflictDetector() {
    do throws(Errno) {
      let link = try virtualIP.hostLink()
      let current = detector?.link
      if link.index == current?.index, link.hardwareAddress == current?.hardwareAddress { return }
      detector.take()?.close()
      guard link.hardwareAddress.count == 6 else { return }
      detector = try AddressConflictDetector([virtualIP.address], on: link, loop: loop) {
        [weak self] _ in
        self?.election.observeOtherHolder(now: Machine.now())
      }
      detectorFailure = nil
    } catch {
      guard exchange(&detectorFailure, with: error) != error else { return }
      logger.warn("failed to monitor ARP packets for the API virtual IP", ["error": error])
    }
  }

  private func updateElection(_ body: (inout VirtualIPElection) -> Void) {
    let before = election.isHolder
    body(&election)
    guard election.isHolder != before else { return }
    logger.info(
      before ? "releasing the API virtual IP" : "acquiring the API virtual IP",
      ["address": virtualIP.address])
    ticks = 0
    syncAddress()
  }

  private func syncAddress() {
    do throws(Errno) {
      // Repeat ARP announcements only while the API server is ready. In a partition, two hosts may
      // hold the address, and clients must prefer the one that can reach the store.
      let announces = isReady || ticks < Self.ticksPerProbe
      if election.isHolder {
        try virtualIP.assign(announces: announces)
      } else {
        try virtualIP.release()
      }
      lastError = nil
    } catch {
      guard exchange(&lastError, with: error) != error else { return }
      logger.error(
        election.isHolder
          ? "failed to add the API server's virtual IP to this host"
          : "failed to remove the API server's virtual IP from this host", ["error": error])
    }
  }

  private func send(_ claim: VirtualIPElection.HolderAnnouncement) {
    let sealed = key.seal(
      Bytes("\(claim.holder) \(claim.isReady ? "ready" : "unready")"), context: Self.context)
    for other in peers {
      // Send errors are ignored, because an unreachable host notices the missing claims itself.
      _ = try? port?.send(sealed, to: Self.socketAddress(other))
    }
  }

  private func probeAPIServer() {
    guard !isProbing else { return }
    isProbing = true
    let boundSelf = LoopBound(self, on: loop)
    let startedAt = Machine.now()
    let checksStore =
      election.hasConflict || startedAt - lastStoreContact > Self.storeGracePeriod / 2
    Task(executorPreference: loop) { [probe, server, loop] in
      // Use a new connection for some checks, to detect a server that responds only on existing
      // connections.
      let isServing = await (checksStore ? probe : probe.persistent).readiness(of: server) == .ready
      let hasStore =
        isServing && checksStore
        ? await probe.persistent.readiness(of: server, check: "/etcd") == .ready : false
      loop.submit {
        boundSelf.value.handleProbeResult(
          isServing: isServing, hasStore: hasStore, startedAt: startedAt)
      }
    }
  }

  private func handleProbeResult(isServing: Bool, hasStore: Bool, startedAt: Instant) {
    if hasStore {
      lastStoreContact = Machine.now()
      election.confirmQuorum(startedAt: startedAt, now: lastStoreContact)
    }
    isReady = isServing && Machine.now() - lastStoreContact < Self.storeGracePeriod
    isProbing = false
  }
}
