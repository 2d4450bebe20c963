import NetworkModel

/// Decides whether this node announces one address for which it is listed.
///
///     standby --it is listed first and no node has taken over, or the holder is silent--> holder
///        ^                                                                                  |
///        +------------------it receives a better claim, or it is partitioned----------------+
///
/// As in VRRP (RFC 9568), a node takes over without a write to the store, because the lost host may
/// have been the store's leader. Of two claims, the one with the newer record is better, and then
/// the one whose node is listed first.
///
/// Time is counted in ticks, so a process that was stalled does not consider other nodes silent.
struct AnnouncerElection: Sendable {
  var record: BalancerRecord {
    didSet {
      ticksSinceHeartbeat = ticksSinceHeartbeat.filter { record.nodes.contains($0.key) }
      // The new first node gets its time to speak up.
      if record.term != oldValue.term { ticksSinceClaim = 0 }
    }
  }
  /// The term in which this node began to hold the address; nil while it stands by.
  private(set) var heldSince: Int64?
  private let node: String
  /// The ticks since the last beat of each of the record's nodes that is still heard.
  private var ticksSinceHeartbeat: [String: Int] = [:]
  /// The ticks since another node's last claim, and the term of that claim.
  private var ticksSinceClaim = 0
  private var claimedTerm: Int64 = 0
  /// The ticks since the neighbours may last have learnt of another station.
  private var ticksSinceConflict = 0
  /// The ticks since this node was listed or its process started.
  private var age = 0

  /// A node counts as lost after this many ticks without a beat.
  private static let timeoutTicks = 6
  /// A node lets each one before it try for this many ticks.
  private static let takeoverDelayTicks = 2
  /// Announcements may be lost, so the first follow each other closely.
  private static let initialAnnouncementTicks = 4
  private static let reannounceTicks = 80

  init(node: String, record: BalancerRecord) {
    self.node = node
    self.record = record
  }

  var isHolder: Bool { heldSince != nil }

  /// Tells whether the neighbours are to be told of the address at this tick.
  var shouldAnnounce: Bool {
    isHolder
      && (ticksSinceConflict <= Self.initialAnnouncementTicks
        || ticksSinceConflict.isMultiple(of: Self.reannounceTicks))
  }

  mutating func tick() {
    ticksSinceHeartbeat = ticksSinceHeartbeat.mapValues { $0 + 1 }.filter {
      $0.value < Self.timeoutTicks
    }
    ticksSinceClaim += 1
    ticksSinceConflict += 1
    age += 1
  }

  mutating func receive(_ status: LoadBalancerHeartbeat.AddressStatus, from other: String) {
    guard other != node else { return }
    let isListed = record.nodes.contains(other)
    if isListed { ticksSinceHeartbeat[other] = 0 }
    guard status.isHolder else {
      // The first node leaves the address here. Only a claim in this term moves this node up.
      if isHolder, other == record.nodes.first, status.term == record.term {
        heldSince = record.term
      }
      return
    }
    ticksSinceConflict = 0
    guard isListed || status.term > record.term else { return }
    (ticksSinceClaim, claimedTerm) = (0, status.term)
    if status.term == record.term ? precedingNodes.contains(other) : status.term > record.term {
      heldSince = nil
    }
  }

  /// Takes the address or lets it go, by all that was heard.
  mutating func decide(hasStore: Bool) {
    let needsWitness = !mayHoldAlone(hasStore: hasStore)
    if needsWitness, ticksSinceHeartbeat.isEmpty {
      // Silence says nothing about the others while this node is deaf.
      (heldSince, ticksSinceClaim) = (nil, 0)
      return
    }
    // Another node may have taken over during a restart, without being first in the record yet.
    let hasListened =
      ticksSinceHeartbeat.count == record.nodes.count - 1 || age >= Self.timeoutTicks / 2
    let isDesignated =
      precedingNodes.isEmpty && hasStore && hasListened && claimedTerm < record.term
    let takeoverDelay =
      Self.takeoverDelayTicks * precedingNodes.count { ticksSinceHeartbeat[$0] != nil }
    // Only a beat from well within the silence shows that the fault is the holder's.
    let hasWitness = ticksSinceHeartbeat.contains { $0.value <= Self.timeoutTicks / 2 }
    let isVacant =
      ticksSinceClaim >= Self.timeoutTicks + takeoverDelay && (hasWitness || !needsWitness)
    if !isHolder, isDesignated || isVacant {
      (heldSince, ticksSinceConflict) = (record.term, 0)
    }
  }

  /// The nodes that come before this one.
  private var precedingNodes: ArraySlice<String> { record.nodes.prefix { $0 != node } }

  /// A node that hears none of the others needs the store on its side. Of two nodes, either may be
  /// the one that is left; of three, only the first goes on alone.
  private func mayHoldAlone(hasStore: Bool) -> Bool {
    record.nodes.count == 1 || hasStore && (record.nodes.count == 2 || precedingNodes.isEmpty)
  }
}
