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
struct AddressWatch: Sendable {
  var record: BalancerRecord {
    didSet {
      unheard = unheard.filter { record.nodes.contains($0.key) }
      // The new first node gets its time to speak up.
      if record.term != oldValue.term { unclaimed = 0 }
    }
  }
  /// The term in which this node began to hold the address; nil while it stands by.
  private(set) var heldSince: Int64?
  private let node: String
  /// The ticks since the last beat of each of the record's nodes that is still heard.
  private var unheard: [String: Int] = [:]
  /// The ticks since another node's last claim, and the term of that claim.
  private var unclaimed = 0
  private var claimedTerm: Int64 = 0
  /// The ticks since the neighbours may last have learnt of another station.
  private var undisputed = 0
  /// The ticks since this node was listed or its process started.
  private var age = 0

  /// A node counts as lost after this many ticks without a beat.
  private static let silentTicks = 6
  /// A node lets each one before it try for this many ticks.
  private static let turnTicks = 2
  /// Announcements may be lost, so the first follow each other closely.
  private static let eagerTicks = 4
  private static let reminderTicks = 80

  init(node: String, record: BalancerRecord) {
    self.node = node
    self.record = record
  }

  var holds: Bool { heldSince != nil }

  /// Tells whether the neighbours are to be told of the address at this tick.
  var announces: Bool {
    holds && (undisputed <= Self.eagerTicks || undisputed.isMultiple(of: Self.reminderTicks))
  }

  mutating func tick() {
    unheard = unheard.mapValues { $0 + 1 }.filter { $0.value < Self.silentTicks }
    unclaimed += 1
    undisputed += 1
    age += 1
  }

  mutating func hear(_ stand: Beat.Stand, from other: String) {
    guard other != node else { return }
    let isChosen = record.nodes.contains(other)
    if isChosen { unheard[other] = 0 }
    guard stand.holds else {
      // The first node leaves the address here. Only a claim in this term moves this node up.
      if holds, other == record.nodes.first, stand.term == record.term { heldSince = record.term }
      return
    }
    undisputed = 0
    guard isChosen || stand.term > record.term else { return }
    (unclaimed, claimedTerm) = (0, stand.term)
    if stand.term == record.term ? elders.contains(other) : stand.term > record.term {
      heldSince = nil
    }
  }

  /// Takes the address or lets it go, by all that was heard.
  mutating func decide(hasStore: Bool) {
    let needsWitness = !mayHoldAlone(hasStore: hasStore)
    if needsWitness, unheard.isEmpty {
      // Silence says nothing about the others while this node is deaf.
      (heldSince, unclaimed) = (nil, 0)
      return
    }
    // Another node may have taken over during a restart, without being first in the record yet.
    let hasListened = unheard.count == record.nodes.count - 1 || age >= Self.silentTicks / 2
    let isNamed = elders.isEmpty && hasStore && hasListened && claimedTerm < record.term
    let turn = Self.turnTicks * elders.count { unheard[$0] != nil }
    // Only a beat from well within the silence shows that the fault is the holder's.
    let hasWitness = unheard.contains { $0.value <= Self.silentTicks / 2 }
    let isVacant = unclaimed >= Self.silentTicks + turn && (hasWitness || !needsWitness)
    if !holds, isNamed || isVacant {
      (heldSince, undisputed) = (record.term, 0)
    }
  }

  /// The nodes that come before this one.
  private var elders: ArraySlice<String> { record.nodes.prefix { $0 != node } }

  /// A node that hears none of the others needs the store on its side. Of two nodes, either may be
  /// the one that is left; of three, only the first goes on alone.
  private func mayHoldAlone(hasStore: Bool) -> Bool {
    record.nodes.count == 1 || hasStore && (record.nodes.count == 2 || elders.isEmpty)
  }
}
