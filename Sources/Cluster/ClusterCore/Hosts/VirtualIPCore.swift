public import Base

/// Drives a `VirtualIPElection`: it decides when this host announces the address, checks its API
/// server, and looks for other holders.
public struct VirtualIPCore: Core, Sendable {
  private var election: VirtualIPElection
  /// The other control plane hosts.
  private var peers: [IPv4Address]
  private var isReady: Bool
  /// The start of the API server probe that is in progress.
  private var probeStart: Instant?
  /// The last time at which the API server could reach the store.
  private var lastStoreContact: Instant
  private var nextTick: Instant
  /// The number of ticks since the address was last acquired or released.
  private var ticks = 0

  public enum Event: CoreEvent, Sendable {
    case tick
    case claim(VirtualIPElection.HolderAnnouncement)
    /// An ARP packet shows that another host uses the address.
    case conflict
    case peers([IPv4Address])
    case probed(isServing: Bool, hasStore: Bool)
  }

  public enum Effect: Equatable, Sendable {
    case logChange(isHolder: Bool)
    /// Adds the address to the host's interface or removes it. `announces` is for a gratuitous ARP.
    case syncAddress(isHolder: Bool, announces: Bool)
    case send(VirtualIPElection.HolderAnnouncement, to: [IPv4Address])
    /// Results in the event `probed`.
    case probeAPIServer(checksStore: Bool)
    /// Listens for ARP packets on the host's interface, which may have been recreated.
    case monitorARP
    case probeARP
    case wake(Instant)
  }

  /// The number of ticks between API server probes, and between ARP announcements.
  private static let ticksPerProbe = 5
  private static let ticksPerLinkCheck = 50
  /// How long an API server that cannot reach the store still counts as ready. It is longer than a
  /// leader election.
  private static let storeGracePeriod = Duration.seconds(8)

  /// A host keeps the address across a restart of its agent, so that clients stay connected.
  public init(localAddress: IPv4Address, peers: [IPv4Address], isHolder: Bool, now: Instant) {
    election = VirtualIPElection(localAddress: localAddress, isHolder: isHolder, now: now)
    (self.peers, isReady) = (peers, isHolder)
    (lastStoreContact, nextTick) = (now, now + VirtualIPElection.interval)
  }

  public mutating func step(
    _ events: [Event], at moment: ClockReading, into effects: inout [Effect]
  ) {
    let now = moment.instant
    for event in events {
      switch event {
      case .tick: if now >= nextTick { tick(at: now, into: &effects) }
      case .claim(let claim): updateElection(&effects) { $0.receive(claim, now: now) }
      case .conflict: election.observeOtherHolder(now: now)
      case .peers(let addresses): peers = addresses
      case .probed(let isServing, let hasStore):
        if let start = probeStart.take(), hasStore {
          lastStoreContact = now
          election.confirmQuorum(startedAt: start, now: now)
        }
        isReady = isServing && now - lastStoreContact < Self.storeGracePeriod
      }
    }
    effects.append(.wake(nextTick))
  }

  private mutating func tick(at now: Instant, into effects: inout [Effect]) {
    // Advance from the previous deadline, so that the rate does not drift.
    nextTick = max(nextTick + VirtualIPElection.interval, now)
    let claim = updateElection(&effects) { [isReady, peers] in
      $0.tick(isReady: isReady, others: peers, now: now)
    }
    if let claim { effects.append(.send(claim, to: peers)) }
    let isProbeDue = ticks.isMultiple(of: Self.ticksPerProbe)
    // A gratuitous ARP packet may be lost, so the first ones are sent on every tick.
    if isProbeDue || ticks < Self.ticksPerProbe { effects.append(syncAddress) }
    if isProbeDue || !isReady || election.hasConflict, probeStart == nil {
      probeStart = now
      let isContactOld = now - lastStoreContact > Self.storeGracePeriod / 2
      effects.append(.probeAPIServer(checksStore: election.hasConflict || isContactOld))
    }
    if ticks.isMultiple(of: Self.ticksPerLinkCheck) { effects.append(.monitorARP) }
    if election.needsARPProbe { effects.append(.probeARP) }
    ticks += 1
  }

  private mutating func updateElection<Value>(
    _ effects: inout [Effect], _ body: (inout VirtualIPElection) -> Value
  ) -> Value {
    let wasHolder = election.isHolder
    let value = body(&election)
    if election.isHolder != wasHolder {
      ticks = 0
      effects += [.logChange(isHolder: election.isHolder), syncAddress]
    }
    return value
  }

  /// ARP announcements are repeated only while the API server is ready. In a partition, two hosts
  /// may hold the address, and clients must prefer the one that can reach the store.
  private var syncAddress: Effect {
    .syncAddress(isHolder: election.isHolder, announces: isReady || ticks < Self.ticksPerProbe)
  }
}
