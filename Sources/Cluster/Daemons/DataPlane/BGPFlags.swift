public import Base
public import ClusterCore
import CommandKit
public import NodeNetworkCore

/// The BGP flags of `proxy`, `up` and `init`. A nil value means that the flag is not given.
public struct BGPFlags {
  public private(set) var asNumber: UInt32?
  public private(set) var peers: [BGPPeer]?

  private static let asNumberRange = "an AS number from 1 to 4294967294, other than 23456"

  public static func declare(in flags: inout FlagSet) {
    flags.declare(
      "bgp-peer", .repeated,
      help: "router to which to advertise pod and LoadBalancer routes with BGP, as IP=AS, such as "
        + "192.0.2.1=65000; can be repeated; an empty value disables BGP; requires the package "
        + "bird2")
    flags.declare(
      "bgp-as", .text,
      help: "BGP autonomous system (AS) number of the nodes (default \(BGPSettings().asNumber))")
  }

  public init(_ values: FlagValues) throws(InvalidFlagError) {
    if values.isGiven("bgp-as") {
      asNumber = BGPSettings.parseASNumber(values.text("bgp-as"))
      guard asNumber != nil else {
        throw InvalidFlagError("--bgp-as: expected \(Self.asNumberRange)")
      }
    }
    guard values.isGiven("bgp-peer") else { return }
    var peers: [BGPPeer] = []
    for text in values.repeatedValues("bgp-peer") where !text.isEmpty {
      guard let peer = BGPPeer(text) else {
        throw InvalidFlagError(
          "--bgp-peer: expected IP=AS, such as 192.0.2.1=65000, with \(Self.asNumberRange)")
      }
      guard !peers.contains(where: { $0.address == peer.address }) else {
        throw InvalidFlagError("--bgp-peer: \(peer.address) is specified more than once")
      }
      guard peers.count < BGPSettings.peersMax else {
        throw InvalidFlagError("--bgp-peer: at most \(BGPSettings.peersMax) peers are supported")
      }
      peers.append(peer)
    }
    self.peers = peers
  }

  func apply(to settings: inout BGPSettings) {
    if let asNumber { settings.asNumber = asNumber }
    if let peers { settings.peers = peers }
  }

}
