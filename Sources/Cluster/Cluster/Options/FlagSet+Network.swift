import Base
import ClusterCore
import CommandKit
import Daemons
import NodeNetworkCore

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
