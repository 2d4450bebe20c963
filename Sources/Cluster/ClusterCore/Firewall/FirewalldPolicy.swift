import Base

/// One of the firewalld policies that hold Keelson's rules if only firewalld may change its table.
///
/// The permanent policy is empty. Its rich rules exist only at run time, so they disappear at a
/// reboot or a reload, like the rules in the other firewalls.
public enum FirewalldPolicy: String, CaseIterable, Sendable {
  case input = "keelson-input"
  case forward = "keelson-forward"

  /// The zone of the pods' addresses. firewalld applies no policy to packets that it forwards
  /// between two interfaces without a zone. The zone itself allows nothing.
  public static let zone = "keelson"

  public static let zoneFileText = """
    <?xml version="1.0" encoding="utf-8"?>
    <zone>
      <description>Keelson adds the addresses of its pods to this zone at run time.</description>
    </zone>

    """

  public var fileText: String {
    """
    <?xml version="1.0" encoding="utf-8"?>
    <policy target="CONTINUE">
      <description>Keelson adds the rules for its cluster to this policy at run time.</description>
      <ingress-zone name="ANY"/>
      <egress-zone name="\(self == .input ? "HOST" : "ANY")"/>
    </policy>

    """
  }

  /// The chain in firewalld's table that has the policy's rules.
  public var chain: String { "filter_\(self == .input ? "IN" : "FWD")_policy_\(rawValue)_allow" }

  /// Plans the change from each policy's current rich rules and the output of `--get-active-zones`.
  /// Each line of the script has two arguments of `firewall-cmd`.
  public static func planUpdate(
    from existing: [FirewalldPolicy: [String]], activeZones: String, to desired: [FirewallRule]
  ) -> FirewallUpdate {
    var update = FirewallUpdate(firewall: "firewalld")
    // firewalld itself accepts replies, translated connections and outgoing packets.
    update.rules = desired.filter { $0.chain != .output && $0.connection == nil }
    func optionCommands(
      of option: String, in owner: String, from old: Set<String>, to new: Set<String>
    )
      -> [String]
    {
      new.subtracting(old).sorted().map { "\(owner) --add-\(option)=\($0)\n" }
        + old.subtracting(new).sorted().map { "\(owner) --remove-\(option)=\($0)\n" }
    }
    var lines = allCases.flatMap { policy -> [String] in
      let policyRules = update.rules.filter { ($0.chain == .forward) == (policy == .forward) }
      return optionCommands(
        of: "rich-rule", in: "--policy=" + policy.rawValue, from: Set(existing[policy] ?? []),
        to: Set(policyRules.flatMap(richRules)))
    }
    // A source can belong to only one zone, and an administrator's assignment is preserved.
    let zones = parseSettings(activeZones)
    let old = Set(zones.compactMap { $0.removingPrefix("\(zone): sources: ").map { String($0) } })
    let new = desired.filter { $0.chain == .input }.flatMap(\.interfaceSources).map(\.description)
      .filter { source in
        old.contains(source) || !zones.contains { $0.hasSuffix(bytes: " " + source) }
      }
    lines += optionCommands(of: "source", in: "--zone=" + zone, from: old, to: Set(new))
    if !lines.isEmpty { update.script = lines.joined() }
    return update
  }

  /// Returns the settings that a reload would discard, from two outputs of `--list-all-zones`.
  /// firewalld keeps the assignments of interfaces.
  public static func unsavedSettings(runtime: String, permanent: String) -> [String] {
    let saved = Set(parseSettings(permanent))
    return parseSettings(runtime).filter { !saved.contains($0) }
  }

  /// Splits a listing of zones into entries such as "public: ports: 22/tcp".
  private static func parseSettings(_ listing: String) -> [String] {
    var zone = ""
    return listing.split(byte: "\n").flatMap { line -> [String] in
      let fields = line.split(whereSeparator: \.isWhitespace).map(String.init)
      guard let first = fields.first else { return [] }
      if line.first?.isWhitespace != true { zone = first }
      guard first != zone, first != "interfaces:" else { return [] }
      guard first.hasSuffix(bytes: ":") else {
        return ["\(zone): " + fields.joined(separator: " ")]
      }
      return fields.dropFirst().map { "\(zone): \(first) \($0)" }
    }
  }

  /// The rules as firewalld lists them. A rich rule matches one port, and no interface.
  private static func richRules(for rule: FirewallRule) -> [String] {
    let sources: [IPRange?] =
      rule.interface == nil || rule.source != nil ? [rule.source] : rule.interfaceSources
    let elements: [String?] =
      rule.ports.map { ports in
        ports.numbers.map { "port port=\"\($0)\" protocol=\"\(ports.name)\"" }
      } ?? [rule.isIPIP ? "protocol value=\"4\"" : nil]
    return sources.flatMap { source in
      elements.map { element in
        [
          "rule family=\"ip\(rule.family == .v4 ? "v4" : "v6")\"",
          source.map { "source address=\"\($0)\"" },
          rule.destination.map { "destination address=\"\($0)\"" }, element, "accept",
        ].compactMap(\.self).joined(separator: " ")
      }
    }
  }
}
