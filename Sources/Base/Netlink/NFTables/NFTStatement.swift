public import Base

/// A property of a packet that a rule can read. Each comment shows how `nft` spells it.
public enum NFTField: Hashable, Sendable {
  /// `ip saddr`
  case sourceAddress
  /// `ip daddr`
  case destinationAddress
  /// `meta l4proto`
  case transport
  /// `th dport`
  case destinationPort
  /// `ct original ip daddr`: the destination before any translation.
  case originalAddress
  /// `ct original proto-dst`, which `nft` accepts only after a match of one transport protocol.
  case originalPort
  /// `numgen random mod 3`
  case randomNumber(below: UInt32)
  /// `iifname`
  case inputInterface
  /// `oifname`
  case outputInterface
}

/// A match or an action within a rule. Each comment shows how `nft` spells it. Addresses must be of
/// the table's family.
public enum NFTStatement: Equatable, Sendable {
  /// `ip daddr 10.96.0.0/12`
  case within(NFTField, IPRange)
  /// `ip daddr != 10.96.0.0/12`
  case outside(NFTField, IPRange)
  /// `meta l4proto tcp`
  case transport(IPProtocol)
  /// `icmp type 8`, or `icmpv6 type 135`
  case icmpType(UInt8)
  /// `th dport 53`
  case destinationPort(UInt16)
  /// `th dport 8000-8080`
  case destinationPorts(ClosedRange<UInt16>)
  /// `ct state new`
  case connection(ConnectionState)
  /// `fib daddr type local`
  case destinationIsLocal
  /// `fib saddr type local`
  case sourceIsLocal
  /// `fib saddr . iif oif exists`: the route to the source leads through the input interface.
  case hasReversePath
  /// `ct status dnat`
  case destinationIsTranslated
  /// `iifname "eth0"`, or `iifname "eth*"` for a prefix
  case inputInterface(String)
  /// `meta iifkind "bridge"`
  case inputIsBridge
  /// `@th,96,24 107`
  case vxlanIdentifier(UInt32)
  /// `meta l4proto 4`
  case isIPInIP
  /// `KEY @set`
  case isMember([NFTField], in: NFTSet)

  /// `update @set { KEY timeout 60s : VALUE }`. An element that exists keeps its value.
  case updateElement([NFTField], value: [NFTField] = [], in: NFTSet, seconds: UInt32)
  /// `update @set { KEY timeout 60s limit rate over 5/second burst 9 packets }`. It matches the
  /// packets that exceed the rate, which is measured for each key.
  case exceeds([NFTField], perSecond: UInt32, burst: UInt32, in: NFTSet)
  /// `delete @set { KEY : VALUE }`
  case deleteElement([NFTField], in: NFTSet)
  /// `ip daddr set KEY map @map`, which changes only this packet. It matches if the map contains
  /// the key.
  case rewriteDestination([NFTField], by: NFTSet)
  /// `ip daddr set ct original ip daddr`
  case restoreDestination

  /// `dnat ip to KEY map @map`, which translates to an address and a port. It matches if the map
  /// contains the key.
  case translateDestination([NFTField], by: NFTSet)
  /// `dnat to ip daddr`, after which no other rule can translate the destination.
  case keepDestination
  /// `snat to 192.0.2.1 fully-random`
  case translateSource(to: IPAddress)
  /// `masquerade fully-random`
  case masquerade
  /// `reject with tcp reset`
  case reset
  /// `reject`, with ICMP's "port unreachable".
  case reject
  case accept
  case drop
  case jump(String)
  case goto(String)
  /// Continues after the last `jump`.
  case `return`

  public enum ConnectionState: UInt32, Sendable {
    case invalid = 1
    /// `established,related`
    case establishedOrRelated = 6
    case new = 8
  }
}
