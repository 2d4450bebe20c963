import Base
import ClusterCore
import CommandKit
import Linux

/// Changes Keelson's firewalld policies and zone with `firewall-cmd`.
struct FirewalldClient {
  private static let directory = "/etc/firewalld"

  func planUpdate(to rules: [FirewallRule]) throws -> FirewallUpdate {
    var existing: [FirewalldPolicy: [String]] = [:]
    for policy in try loadedPolicies() {
      existing[policy] = try runFirewallCmd(["--policy=\(policy.rawValue)", "--list-rich-rules"])
        .split(byte: "\n").filter { $0.hasPrefix("rule ") }.map(String.init)
    }
    let zones = try runFirewallCmd(["--get-active-zones"])
    return FirewalldPolicy.planUpdate(from: existing, activeZones: zones, to: rules)
  }

  func apply(_ script: String) throws {
    if try loadedPolicies() != FirewalldPolicy.allCases { try createPolicies() }
    let lines = script.split(byte: "\n").compactMap { $0.split(atFirst: " ") }
    // One call accepts several arguments of the same option.
    let calls = Dictionary(grouping: lines) { $0.before + " " + $0.after.prefix { $0 != "=" } }
    for (_, lines) in calls.sorted(by: { $0.key < $1.key }) {
      _ = try runFirewallCmd([String(lines[0].before)] + lines.map { String($0.after) })
    }
  }

  private func loadedPolicies() throws -> [FirewalldPolicy] {
    let names = try runFirewallCmd(["--get-policies"]).split(whereSeparator: \.isWhitespace)
    return FirewalldPolicy.allCases.filter { names.contains($0.rawValue[...]) }
  }

  /// Creates the policies and the zone, which requires a reload of firewalld. Throws if the reload
  /// would discard runtime settings, such as an open port.
  private func createPolicies() throws {
    let files =
      FirewalldPolicy.allCases.map { ("policies", $0.rawValue, $0.fileText) }
      + [("zones", FirewalldPolicy.zone, FirewalldPolicy.zoneFileText)]
    for (kind, name, text) in files {
      let path = "\(Self.directory)/\(kind)/\(name).xml"
      try Files.makeDirectories("\(Self.directory)/\(kind)", mode: 0o750)
      if !Files.exists(path) { try Files.replace(path, with: Bytes(text), mode: 0o644) }
    }
    let unsaved = FirewalldPolicy.unsavedSettings(
      runtime: try runFirewallCmd(["--list-all-zones"]),
      permanent: try runFirewallCmd(["--permanent", "--list-all-zones"]))
    guard unsaved.isEmpty else {
      throw CommandError(
        "firewalld must be reloaded once, which would discard its unsaved settings ("
          + "\(unsaved.prefix(3).joined(separator: "; ")))",
        advice: "add them with 'firewall-cmd --permanent', then run 'firewall-cmd --reload'")
    }
    _ = try runFirewallCmd(["--reload"])
  }

  private func runFirewallCmd(_ arguments: [String]) throws -> String {
    try FirewallTable.runFirstInstalled(["firewall-cmd"], of: "firewalld", arguments)
  }
}
