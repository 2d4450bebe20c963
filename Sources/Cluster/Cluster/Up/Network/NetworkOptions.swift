import Base
import CommandKit
import Daemons
import NodeNetworkCore

/// The flags of `up` that configure the network. Nil keeps the current or default value.
struct NetworkOptions {
  let overlay: OverlayMode?
  let asNumber: UInt32?
  /// The value of `--proxy-mode`. The inner nil stands for `auto`.
  let proxyMode: ProxyMode??
  let scheduler: IPVSScheduler?
  let enforcesPolicies: Bool?
  let addsFirewallRules: Bool?

  static func declare(in flags: inout FlagSet) {
    flags.declare(
      "overlay", .text,
      help: "encapsulation of pod traffic between nodes: none, vxlan, ipip, or wireguard to "
        + "encrypt it (default none)")
    BGPFlags.declare(in: &flags)
    flags.declare(
      "proxy-mode", .text,
      help: "Service proxy mode: ipvs, nftables or auto; auto uses IPVS if the kernel "
        + "supports it, otherwise nftables (default auto)")
    flags.declare(
      "ipvs-scheduler", .text,
      help: "IPVS load-balancing algorithm for Services (default wrr, weighted round robin)")
    flags.declare("policy", .text, help: "enforce NetworkPolicies: on or off (default on)")
    flags.declareFirewallRules(default: "on")
    flags.declareStubDomains()
    ProxyFlags.declareTrustedRanges(in: &flags)
  }

  init(_ values: FlagValues) throws(InvalidFlagError) {
    let proxy = ProxyFlags(values: values)
    overlay = values.isGiven("overlay") ? try proxy.overlayMode() : nil
    asNumber = try BGPFlags(values).asNumber
    proxyMode = values.isGiven("proxy-mode") ? .some(try proxy.mode()) : nil
    scheduler = values.isGiven("ipvs-scheduler") ? try proxy.ipvsScheduler() : nil
    enforcesPolicies = values.isGiven("policy") ? try values.isOn("policy") : nil
    addsFirewallRules = try values.addsFirewallRules()
  }

  func apply(to plan: inout NetworkPlan) {
    if let overlay { plan.overlay = overlay }
    if let asNumber { plan.bgp.asNumber = asNumber }
    if let proxyMode { plan.proxyMode = proxyMode }
    if let scheduler { plan.scheduler = scheduler }
    if let enforcesPolicies { plan.enforcesPolicies = enforcesPolicies }
    if let addsFirewallRules { plan.addsFirewallRules = addsFirewallRules }
  }
}

extension FlagSet {
  mutating func declareStubDomains() {
    declare(
      "dns-stub-domain", .repeated,
      help: "DNS server that resolves the names in a domain for pods, as DOMAIN=ADDRESS[:PORT]; "
        + "can be repeated; keeps the other domains; an empty value removes all")
  }

  mutating func declareExternalAddress() {
    declare(
      "external-address", .text,
      help: "public IPv4 address of a host behind 1:1 NAT, for its Node and its API server "
        + "certificate; \"none\" removes it")
  }

  mutating func declareFirewallRules(default value: String) {
    declare(
      "firewall-rules", .text,
      help: "add rules for the cluster's traffic to this host's iptables, ufw or firewalld "
        + "firewall: on or off (default \(value))")
  }
}

extension FlagValues {
  func externalAddress() throws(InvalidFlagError) -> IPv4Address?? {
    guard isGiven("external-address") else { return nil }
    if text("external-address") == "none" { return .some(nil) }
    guard let address = IPv4Address(text("external-address")), IPAddress.v4(address).isUnicast
    else {
      throw InvalidFlagError("--external-address: expected a unicast IPv4 address, or \"none\"")
    }
    return address
  }

  func addsFirewallRules() throws(InvalidFlagError) -> Bool? {
    isGiven("firewall-rules") ? try isOn("firewall-rules") : nil
  }
}
