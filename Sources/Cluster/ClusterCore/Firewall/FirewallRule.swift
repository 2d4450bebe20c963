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
  var ports: Ports?
  var isIPIP = false
  var connection: ConntrackMatch?
  /// A description of the accepted traffic for users. It is nil for replies.
  public var purpose: String?

  struct Ports: Hashable, Sendable {
    let transport: IPProtocol
    let numbers: [UInt16]

    var name: String { transport.description.lowercased() }
    var list: String { numbers.map(String.init).joined(separator: ",") }
  }

  enum ConntrackMatch: Hashable, Sendable {
    case established
    /// The destination was translated, from an address in the range if one is given.
    case translated(from: IPRange?)
  }

  var iptablesText: String {
    var arguments: [String] = []
    if let source { arguments.append("-s \(source)") }
    if let destination { arguments.append("-d \(destination)") }
    if let interface {
      arguments.append(
        (chain == .output ? "-o " : "-i ") + interface.replacing(bytes: "*", with: "+"))
    }
    if let ports { arguments.append("-p \(ports.name) -m multiport --dports \(ports.list)") }
    if isIPIP { arguments.append("-p 4") }
    switch connection {
    case .established?: arguments.append("-m conntrack --ctstate RELATED,ESTABLISHED")
    case .translated(let range)?:
      arguments.append("-m conntrack --ctstate DNAT" + (range.map { " --ctorigdst \($0)" } ?? ""))
    case nil: break
    }
    return (arguments + ["-j ACCEPT"]).joined(separator: " ")
  }

  /// The rule in nft syntax, for a table of the `inet` family.
  var nftText: String {
    let ip = family == .v4 ? "ip" : "ip6"
    var arguments = ["meta nfproto " + (family == .v4 ? "ipv4" : "ipv6")]
    if let interface {
      arguments.append("\(chain == .output ? "oifname" : "iifname") \"\(interface)\"")
    }
    if let source { arguments.append("\(ip) saddr \(source)") }
    if let destination { arguments.append("\(ip) daddr \(destination)") }
    if let ports { arguments.append("\(ports.name) dport { \(ports.list) }") }
    if isIPIP { arguments.append("meta l4proto 4") }
    switch connection {
    case .established?: arguments.append("ct state established,related")
    case .translated(let range)?:
      arguments.append("ct status dnat" + (range.map { " ct original \(ip) daddr \($0)" } ?? ""))
    case nil: break
    }
    return (arguments + ["accept"]).joined(separator: " ")
  }
}

/// Returns the comment of a chain's last rule, which identifies the rules before it. The rules
/// cannot be compared directly, because each version of iptables and nft lists them differently.
func checksumComment(of rules: [String]) -> String {
  "keelson-" + String(CRC32C.checksum(Bytes(rules.joined(separator: "\n"))), radix: 16)
}
