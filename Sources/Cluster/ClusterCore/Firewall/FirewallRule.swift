public import Base

/// A chain that Keelson adds to a host firewall.
public enum FirewallChain: String, CaseIterable, Sendable {
  /// Node ports and external Service addresses. IPVS receives these packets after the input hook.
  case services = "KEELSON-SERVICES"
  case input = "KEELSON-INPUT"
  case forward = "KEELSON-FORWARD"
  case output = "KEELSON-OUTPUT"

  /// The built-in iptables chain that jumps to this chain.
  var hook: String {
    switch self {
    case .services, .input: "INPUT"
    case .forward: "FORWARD"
    case .output: "OUTPUT"
    }
  }

  public static let hooks = ["INPUT", "FORWARD", "OUTPUT"]
}

/// A rule that accepts packets of one IP family. A nil field matches every packet.
public struct FirewallRule: Hashable, Sendable {
  public let chain: FirewallChain
  public let family: IPFamily
  /// An interface name, or a prefix followed by `*`. It is the outgoing interface in the output
  /// chain, and the incoming interface in all other chains.
  var interface: String?
  /// The addresses that send on `interface`, for a firewall that cannot match interfaces.
  var interfaceSources: [IPRange] = []
  var source: IPRange?
  var destination: IPRange?
  var transport: Transport?
  var connection: ConntrackMatch?
  /// A description of the accepted traffic for users. It is nil for replies.
  public var purpose: String?

  static let publishedTraffic = "node ports, load balancer addresses and pods' host ports"
  static let outgoingTraffic = "connections from this host to the cluster"

  enum Transport: Hashable, Sendable, CustomStringConvertible {
    case ports(IPProtocol, [UInt16])
    case ipip

    var description: String {
      guard case .ports(let name, let numbers) = self else { return "IP-in-IP" }
      return "\(name) \(numbers.commaList)"
    }
  }

  enum ConntrackMatch: Hashable, Sendable {
    case established
    /// The destination was translated, from an address in the range if one is given.
    case translated(from: IPRange?)
  }

  /// Returns a copy that matches only the packets on an interface.
  func on(_ interface: String, sources: [IPRange]) -> FirewallRule {
    var rule = self
    (rule.interface, rule.interfaceSources) = (interface, sources)
    return rule
  }

  /// Returns a copy for other packets from the same senders.
  func matching(
    _ transport: Transport? = nil, from source: IPRange? = nil, to destination: IPRange? = nil,
    state: ConntrackMatch? = nil, for purpose: String? = nil
  ) -> FirewallRule {
    var rule = self
    (rule.source, rule.purpose) = (source ?? self.source, purpose ?? self.purpose)
    (rule.transport, rule.destination, rule.connection) = (transport, destination, state)
    return rule
  }

  var iptablesText: String { (conditions.map(\.iptables) + ["-j ACCEPT"]).joined(separator: " ") }

  /// The rule in nft syntax, for a table of the `inet` family.
  var nftText: String {
    (["meta nfproto \(familyName)"] + conditions.map(\.nft) + ["accept"]).joined(separator: " ")
  }

  private var conditions: [(iptables: String, nft: String)] {
    let ip = family == .v4 ? "ip" : "ip6"
    var all: [(iptables: String, nft: String)] = []
    if let interface {
      let (side, pattern) = (
        chain == .output ? "o" : "i", interface.replacing(bytes: "*", with: "+")
      )
      all.append(("-\(side) \(pattern)", "\(side)ifname \"\(interface)\""))
    }
    if let source { all.append(("-s \(source)", "\(ip) saddr \(source)")) }
    if let destination { all.append(("-d \(destination)", "\(ip) daddr \(destination)")) }
    if case .ports(let transport, let numbers) = transport {
      let (name, list) = (transport.description.lowercased(), numbers.commaList)
      all.append(("-p \(name) -m multiport --dports \(list)", "\(name) dport { \(list) }"))
    }
    if transport == .ipip { all.append(("-p 4", "meta l4proto 4")) }
    if connection == .established {
      all.append(("-m conntrack --ctstate RELATED,ESTABLISHED", "ct state established,related"))
    } else if case .translated(let range) = connection {
      all.append(("-m conntrack --ctstate DNAT", "ct status dnat"))
      if let range { all.append(("--ctorigdst \(range)", "ct original \(ip) daddr \(range)")) }
    }
    return all
  }

  /// The rules as firewalld lists them. A rich rule matches one port, and no interface.
  var richRules: [String] {
    let sources: [IPRange?] = interface == nil || source != nil ? [source] : interfaceSources
    var elements = [transport == .ipip ? "protocol value=\"4\"" : nil]
    if case .ports(let name, let numbers) = transport {
      elements = numbers.map { "port port=\"\($0)\" protocol=\"\(name.description.lowercased())\"" }
    }
    return sources.flatMap { source in
      elements.map { element in
        [
          "rule family=\"\(familyName)\"", source.map { "source address=\"\($0)\"" },
          destination.map { "destination address=\"\($0)\"" }, element, "accept",
        ].compactMap(\.self).joined(separator: " ")
      }
    }
  }

  private var familyName: String { family == .v4 ? "ipv4" : "ipv6" }
}

extension [FirewallRule.Transport] {
  static func tcp(_ ports: [UInt16]) -> Self { groups(of: ports, .tcp) }
  static func udp(_ ports: [UInt16]) -> Self { groups(of: ports, .udp) }

  /// Splits the ports into groups of 15, the limit of one iptables rule.
  private static func groups(of ports: [UInt16], _ name: IPProtocol) -> Self {
    let sorted = Set(ports).sorted()
    return stride(from: 0, to: sorted.count, by: 15).map {
      .ports(name, [UInt16](sorted[$0...].prefix(15)))
    }
  }
}

/// Returns the comment of a chain's last rule, which identifies the rules before it. The rules
/// cannot be compared directly, because each version of iptables and nft lists them differently.
func checksumComment(of rules: [String]) -> String {
  "keelson-" + String(CRC32C.checksum(Bytes(rules.joined(separator: "\n"))), radix: 16)
}
