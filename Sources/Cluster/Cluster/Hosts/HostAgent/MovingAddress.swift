import Base
import ClusterCore
import CommandKit
import Cryptography
import EventLoop
import Linux
import Netlink

/// The API's address on this host's device.
struct HeldAddress {
  let address: IPv4Address
  private let own: IPv4Address

  /// Fails for a host that never has it.
  init?(_ membership: Membership) {
    guard let address = membership.apiAddress, membership.host.roles.contains(.controlPlane) else {
      return nil
    }
    (self.address, own) = (address, membership.host.address)
  }

  var isHere: Bool {
    get throws(Errno) { try entry(of: address) != nil }
  }

  /// Returns the interface that has the host's own address.
  func link() throws(Errno) -> NetworkLink { try .with(own) }

  /// Adds the address to the host's interface if it is missing, and optionally announces it by ARP.
  func take(announces: Bool) throws(Errno) {
    let link = try link()
    if try !isHere {
      var kernel = try NetlinkSocket(.route)
      try kernel.perform([
        NetworkLink.addAddress(.v4(address), prefixLength: 32, scope: .global, index: link.index)
      ])
    }
    if announces { try link.announce(address) }
  }

  func release() throws(Errno) {
    guard let entry = try entry(of: address) else { return }
    var kernel = try NetlinkSocket(.route)
    try kernel.perform([NetworkLink.removeAddress(entry)])
  }

  private func entry(of wanted: IPv4Address) throws(Errno) -> LinkAddress? {
    var kernel = try NetlinkSocket(.route)
    return try kernel.addresses(.v4).first { $0.address == .v4(wanted) }
  }
}

/// Runs an `AddressElection`. Claims are sent by UDP, sealed with the cluster's key.
///
/// It has a thread of its own. The host agent blocks on file locks and disk syncs, and after a
/// second without claims another host takes the address, which resets every client's connection.
final class MovingAddress {
  /// The other control hosts.
  private var others: [IPv4Address]
  private let held: HeldAddress
  private let key: SymmetricKey
  private let loop: EventLoop
  private let logger: Logger
  private let probe: ReadinessProbe
  private let server: ClusterAPIServer
  private var election: AddressElection
  private var port: UDPPort?
  private var detector: AddressConflictDetector?
  private var isReady: Bool
  private var isAsking = false
  /// When the API server last had the store.
  private var storeSeen = Machine.now()
  /// Ticks since the address last came or went.
  private var ticks = 0
  private var lastComplaint: Errno?
  private var detectorFailure: Errno?

  private static let context = Bytes("claim")
  /// The API server is asked, and the neighbours are told again, after this many ticks.
  private static let ticksPerLook = 5
  private static let ticksPerLinkCheck = 50
  /// An API server without the store counts as ready for this long, which outlasts an election.
  private static let storePatience = Duration.seconds(8)

  /// Tells the election the addresses of the other control hosts. Any thread may call it.
  typealias PeerUpdate = @Sendable ([IPv4Address]) -> Void

  /// Starts the election. Returns nil for a host that never has the address.
  static func start(_ plan: ClusterPlan, folder: ClusterDirectory, logger: Logger) throws
    -> PeerUpdate?
  {
    let loop = try EventLoop()
    guard let address = try MovingAddress(plan, folder: folder, loop: loop, logger: logger) else {
      return nil
    }
    let bound = LoopBound(address, on: loop)
    try Thread.start(name: "api-address") { loop.run() }
    return { others in loop.submit { bound.value.others = others } }
  }

  private init?(_ plan: ClusterPlan, folder: ClusterDirectory, loop: EventLoop, logger: Logger)
    throws
  {
    guard let membership = plan.membership, let held = HeldAddress(membership) else { return nil }
    let own = membership.host.address
    probe = try ReadinessProbe(plan: plan, folder: folder, loop: loop)
    server = plan.apiServers[0]
    (self.held, self.loop, self.logger) = (held, loop, logger)
    key = try .ofControlHost(in: folder)
    others = plan.others(with: .controlPlane).map(\.address)
    // A restart of the host agent must not cost the clients their connections.
    isReady = try held.isHere
    election = AddressElection(own: own, holds: isReady, now: Machine.now())
    port = try UDPPort(try DatagramSocket.bind(to: Self.place(own)), loop: loop) { [weak self] in
      if case .success(let (bytes, _)) = $0 { self?.receive(bytes) }
    }
    _ = loop.scheduleRepeating(every: AddressElection.interval) { [self] in tick() }
  }

  private static func place(_ host: IPv4Address) -> SocketAddress {
    SocketAddress(.v4(host.bits), port: Membership.keeperPort)
  }

  private func receive(_ datagram: Bytes) {
    let words = key.open(datagram, context: Self.context)?.text.split(byte: " ") ?? []
    guard words.count == 2, let holder = IPv4Address(String(words[0])) else { return }
    step { $0.hear(.init(holder: holder, isReady: words[1] == "ready"), now: Machine.now()) }
  }

  private func tick() {
    var claim: AddressElection.Claim?
    step { [isReady, others] in
      claim = $0.tick(isReady: isReady, others: others, now: Machine.now())
    }
    if let claim { send(claim) }
    // An announcement may be lost, so the first ones follow each other closely.
    if ticks < Self.ticksPerLook || ticks.isMultiple(of: Self.ticksPerLook) { settle() }
    if !isReady || election.hasConflict || ticks.isMultiple(of: Self.ticksPerLook) { look() }
    if ticks.isMultiple(of: Self.ticksPerLinkCheck) { updateDetector() }
    if election.needsARPProbe { detector?.probe() }
    ticks += 1
  }

  /// Keeps the detector on the host's interface, which may be recreated.
  private func updateDetector() {
    do throws(Errno) {
      let link = try held.link()
      let current = detector?.link
      if link.index == current?.index, link.hardwareAddress == current?.hardwareAddress { return }
      detector.take()?.close()
      guard link.hardwareAddress.count == 6 else { return }
      detector = try AddressConflictDetector([held.address], on: link, loop: loop) {
        [weak self] _ in
        self?.election.observeOtherHolder(now: Machine.now())
      }
      detectorFailure = nil
    } catch {
      guard exchange(&detectorFailure, with: error) != error else { return }
      logger.warn("failed to monitor ARP packets for the API virtual IP", ["error": error])
    }
  }

  private func step(_ body: (inout AddressElection) -> Void) {
    let before = election.holds
    body(&election)
    guard election.holds != before else { return }
    logger.info(
      before ? "releasing the API virtual IP" : "acquiring the API virtual IP",
      ["address": held.address])
    ticks = 0
    settle()
  }

  private func settle() {
    do throws(Errno) {
      // If a partition also blocks ARP, clients must prefer a holder that has the store.
      let announces = isReady || ticks < Self.ticksPerLook
      if election.holds { try held.take(announces: announces) } else { try held.release() }
      lastComplaint = nil
    } catch {
      if error != lastComplaint {
        if election.holds {
          logger.error("failed to add the API server's virtual IP to this host", ["error": error])
        } else {
          logger.error(
            "failed to remove the API server's virtual IP from this host", ["error": error])
        }
      }
      lastComplaint = error
    }
  }

  private func send(_ claim: AddressElection.Claim) {
    let sealed = key.seal(
      Bytes("\(claim.holder) \(claim.isReady ? "ready" : "unready")"), context: Self.context)
    for other in others {
      // An unreachable host detects that itself.
      _ = try? port?.send(sealed, to: Self.place(other))
    }
  }

  private func look() {
    guard !isAsking else { return }
    isAsking = true
    let own = LoopBound(self, on: loop)
    let begun = Machine.now()
    let asksForStore = election.hasConflict || begun - storeSeen > Self.storePatience / 2
    Task(executorPreference: loop) { [probe, server, loop] in
      // Some checks need a new connection, to detect a server that only serves its existing ones.
      let serves = await (asksForStore ? probe : probe.persistent).state(of: server) == .ready
      let hasStore =
        serves && asksForStore
        ? await probe.persistent.state(of: server, check: "/etcd") == .ready : false
      loop.submit { own.value.looked(serves: serves, hasStore: hasStore, begun: begun) }
    }
  }

  private func looked(serves: Bool, hasStore: Bool, begun: Instant) {
    if hasStore {
      storeSeen = Machine.now()
      election.confirmQuorum(begun: begun, now: storeSeen)
    }
    isReady = serves && Machine.now() - storeSeen < Self.storePatience
    isAsking = false
  }
}
