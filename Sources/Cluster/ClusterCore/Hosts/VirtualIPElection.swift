public import Base

/// Decides whether this control plane host holds the API virtual IP. As in VRRP (RFC 9568), the
/// holder periodically sends a claim (`HolderAnnouncement`), and another host takes over when the
/// claims stop.
///
/// The election does not use the store, because it would have to wait for the store's own leader
/// election. Having two holders cannot corrupt data, because all API servers are equivalent.
///
/// ARP distinguishes a failed holder from a network partition, which missing claims alone cannot.
/// While another host responds to ARP for the address, a host may hold the address only if it has
/// recently reached a store quorum.
public struct VirtualIPElection: Sendable {
  /// The message that the holder sends to all other control plane hosts on each tick.
  public struct HolderAnnouncement: Hashable, Sendable {
    public let holder: IPv4Address
    /// Whether the holder's API server is ready.
    public let isReady: Bool

    public init(holder: IPv4Address, isReady: Bool) {
      self.holder = holder
      self.isReady = isReady
    }
  }

  public static let interval = Duration.milliseconds(200)
  /// The time without claims before a takeover. It tolerates three consecutive lost claims.
  private static let announcementTimeout = Duration.milliseconds(900)
  /// The time that an API server has to restart before its host loses the address.
  private static let unreadyDelay = Duration.seconds(2)

  /// ARP probes begin after two missed announcements, so they finish before `announcementTimeout`.
  private static let probeDelay = Duration.milliseconds(400)
  /// A conflict is over when this many ARP probes in a row get no response. Probes are counted
  /// instead of timed, because a late tick also delays its probe.
  private static let missedProbesMax = 3
  /// While another host uses the address, proof of a store quorum is valid for this long.
  private static let quorumValidity = Duration.seconds(1)

  public private(set) var isHolder: Bool
  private let localAddress: IPv4Address
  private var isReady = false
  private var lastAnnouncement: Instant
  private var lastReadyAnnouncement: Instant
  private var lastTick: Instant
  /// The time of the first ARP packet in which another host used the address, and the number of
  /// probes since the latest one.
  private var conflict: (since: Instant, probes: Int)?
  /// The latest linearizable read, which proves that the store had a quorum.
  private var quorum: (begun: Instant, ended: Instant)?

  /// `isHolder` indicates that the host already has the address, from before this process
  /// restarted.
  public init(localAddress: IPv4Address, isHolder: Bool, now: Instant) {
    self.localAddress = localAddress
    self.isHolder = isHolder
    (lastAnnouncement, lastReadyAnnouncement, lastTick) = (now, now, now)
  }

  /// Handles another host's claim. If both hosts hold the virtual IP, the ready one keeps it, or
  /// else the one with the lower address.
  public mutating func receive(_ claim: HolderAnnouncement, now: Instant) {
    guard claim.holder != localAddress else { return }
    lastAnnouncement = now
    if claim.isReady { lastReadyAnnouncement = now }
    if claim.isReady == isReady ? claim.holder < localAddress : claim.isReady { isHolder = false }
  }

  /// Whether another host has the address, although this host holds it or receives no claims. The
  /// caller must then check at each tick whether the store has a quorum.
  public var hasConflict: Bool { conflict != nil }

  /// Whether the caller must send an ARP probe for the address after this tick.
  public var needsARPProbe: Bool {
    hasConflict || !isHolder && lastTick - lastAnnouncement >= Self.probeDelay
  }

  /// Records an ARP packet in which another host uses the address.
  public mutating func observeOtherHolder(now: Instant) {
    guard isHolder || now - lastAnnouncement >= Self.probeDelay else { return }
    conflict = (conflict?.since ?? now, 0)
  }

  /// Records that this host's API server has completed a linearizable read.
  public mutating func confirmQuorum(startedAt: Instant, now: Instant) { quorum = (startedAt, now) }

  /// Returns the claim to send, if this host holds the address. Takeover delays increase with the
  /// host's address, so that one host takes over and the others receive its claim in time.
  public mutating func tick(isReady: Bool, others: [IPv4Address], now: Instant)
    -> HolderAnnouncement?
  {
    self.isReady = isReady
    // If this process was stalled, claims may have arrived that it has not read yet.
    let wasStalled = now - lastTick > Self.announcementTimeout
    let hasProbed = needsARPProbe
    lastTick = now
    let rankDelay = Self.interval * 2 * others.count { $0 < localAddress }
    let takeoverDelay = Self.announcementTimeout + rankDelay + (isReady ? .zero : Self.unreadyDelay)
    let isVacant = hasProbed && now - lastAnnouncement >= takeoverDelay
    let isHolderUnready = isReady && now - lastReadyAnnouncement >= Self.unreadyDelay + rankDelay
    if conflict?.probes == Self.missedProbesMax { conflict = nil }
    conflict?.probes += 1
    var mayAcquire = true
    if let since = conflict?.since {
      // Ignore a quorum check that began before the conflict, because it may have succeeded before
      // the partition.
      let confirmed = quorum.flatMap { $0.begun >= since ? $0.ended : nil }
      let isExpired = now - (confirmed ?? since) > Self.quorumValidity
      mayAcquire = confirmed != nil && !isExpired
      if isHolder, isExpired, !wasStalled { (isHolder, lastAnnouncement) = (false, now) }
    }
    if !wasStalled, mayAcquire, isVacant || isHolderUnready { isHolder = true }
    return isHolder ? HolderAnnouncement(holder: localAddress, isReady: isReady) : nil
  }
}
