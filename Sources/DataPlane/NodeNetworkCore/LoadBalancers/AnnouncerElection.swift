import NetworkModel

/// Decides whether this node announces a load balancer IP for which it is a candidate.
///
///     standby --it is listed first and no node has taken over, or the holder times out--> holder
///        ^                                                                                  |
///        +------------------it receives a better claim, or it is partitioned----------------+
///
/// The holder is the node that announces the IP, and its heartbeats are claims. As in VRRP (RFC
/// 9568), a node takes over without a store write, because the failed host may have been the
/// store's leader. The claim with the newer `record` wins, and then the node that is listed first.
///
/// Time is counted in ticks, so a process that was stalled does not consider other nodes silent.
struct AnnouncerElection: Sendable {
  var record: LoadBalancerAddressRecord {
    didSet {
      ticksSinceHeartbeat = ticksSinceHeartbeat.filter { record.nodes.contains($0.key) }
      // Give the new first node time to claim the address.
      if record.term != oldValue.term { ticksSinceClaim = 0 }
    }
  }
  /// The `record.term` in which this node acquired the address, or nil while it is a standby.
  private(set) var heldSince: Int64?
  private let node: String
  /// The ticks since the last heartbeat of each listed node that has not timed out.
  private var ticksSinceHeartbeat: [String: Int] = [:]
  /// The ticks since another node's last claim, and the term of that claim.
  private var ticksSinceClaim = 0
  private var claimedTerm: Int64 = 0
  /// The ticks since neighbors may last have learned another MAC address for this IP.
  private var ticksSinceConflict = 0
  /// The ticks since this node was added to the record's list of nodes, or since its process
  /// started.
  private var age = 0

  /// A node is considered down after this many ticks without a heartbeat.
  private static let timeoutTicks = 6
  /// The ticks that a node waits for each preceding node to take over.
  private static let takeoverDelayTicks = 2
  /// Announcements may be lost, so they are repeated on each of the first ticks.
  private static let initialAnnouncementTicks = 4
  private static let reannounceTicks = 80

  init(node: String, record: LoadBalancerAddressRecord) {
    self.node = node
    self.record = record
  }

  var isHolder: Bool { heldSince != nil }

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
      // The first listed node has not claimed the address, so this node keeps it. Renew this node's
      // claim for the current term only if the first node has also seen that term.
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

  /// Acquires or releases the address, based on the received heartbeats.
  mutating func updateOwnership(hasStore: Bool) {
    let needsWitness = !mayAnnounceWithoutPeers(hasStore: hasStore)
    if needsWitness, ticksSinceHeartbeat.isEmpty {
      // This node may be partitioned, so missing heartbeats prove nothing about other nodes.
      (heldSince, ticksSinceClaim) = (nil, 0)
      return
    }
    // Wait for the other nodes' heartbeats first. One of them may have taken over while this
    // process restarted, even if the record does not list it first yet.
    let hasListened =
      ticksSinceHeartbeat.count == record.nodes.count - 1 || age >= Self.timeoutTicks / 2
    let isDesignated =
      precedingNodes.isEmpty && hasStore && hasListened && claimedTerm < record.term
    let takeoverDelay =
      Self.takeoverDelayTicks * precedingNodes.count { ticksSinceHeartbeat[$0] != nil }
    // Require a recent heartbeat from another node as evidence that the holder has failed, and not
    // this node's own link.
    let hasWitness = ticksSinceHeartbeat.contains { $0.value <= Self.timeoutTicks / 2 }
    let isVacant =
      ticksSinceClaim >= Self.timeoutTicks + takeoverDelay && (hasWitness || !needsWitness)
    if !isHolder, isDesignated || isVacant {
      (heldSince, ticksSinceConflict) = (record.term, 0)
    }
  }

  private var precedingNodes: ArraySlice<String> { record.nodes.prefix { $0 != node } }

  /// Whether this node may hold the address without heartbeats from other nodes. A lone node always
  /// may. Otherwise it must reach the store and, among three nodes, also be listed first.
  private func mayAnnounceWithoutPeers(hasStore: Bool) -> Bool {
    record.nodes.count == 1 || hasStore && (record.nodes.count == 2 || precedingNodes.isEmpty)
  }
}
