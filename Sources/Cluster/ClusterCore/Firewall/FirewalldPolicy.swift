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
    // firewalld itself accepts replies, translated connections and outgoing packets.
    let rules = desired.filter { $0.chain != .output && $0.connection == nil }
    var commands: [String] = []
    func change(_ option: String, of owner: String, from old: [String], to new: [String]) {
      commands += Set(new).subtracting(old).sorted().map { "\(owner) --add-\(option)=\($0)" }
      commands += Set(old).subtracting(new).sorted().map { "\(owner) --remove-\(option)=\($0)" }
    }
    for policy in allCases {
      let new = rules.filter { ($0.chain == .forward) == (policy == .forward) }.flatMap(
        \.richRules)
      change("rich-rule", of: "--policy=" + policy.rawValue, from: existing[policy] ?? [], to: new)
    }
    // A source can belong to only one zone, and an administrator's assignment is preserved.
    let zones = parseSettings(activeZones)
    let old = zones.compactMap { $0.removingPrefix("\(zone): sources: ").map { String($0) } }
    let new = desired.filter { $0.chain == .input }.flatMap(\.interfaceSources).map(\.description)
      .filter { source in
        old.contains(source) || !zones.contains { $0.hasSuffix(bytes: " " + source) }
      }
    change("source", of: "--zone=" + zone, from: old, to: new)
    return FirewallUpdate(firewall: "firewalld", rules: rules, commands: commands)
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

}
