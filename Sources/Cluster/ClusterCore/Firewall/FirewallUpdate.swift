/// The change that makes one firewall table contain exactly the rules that the cluster needs.
public struct FirewallUpdate: Sendable {
  /// The name by which users know the firewall.
  public let firewall: String
  /// Keelson's rules in the table after the change.
  public let rules: [FirewallRule]
  let commands: [String]

  /// The input for `iptables-restore --noflush` or `nft -f`; nil if the table is up to date.
  public var script: String? { commands.isEmpty ? nil : commands.joined(separator: "\n") + "\n" }
}
