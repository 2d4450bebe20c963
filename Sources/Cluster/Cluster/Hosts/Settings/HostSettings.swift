import Base
import ClusterCore
import CommandKit
import Cryptography
import JSON
import Linux
import NodeNetworkCore

/// The keys of the cluster settings.
enum SettingKey {
  /// The key prefixes that are followed by a flag name. The value has one line for each occurrence
  /// of the flag.
  static let (agentFlag, apiServerFlag) = ("agent-flag.", "apiserver-flag.")
  static let (quota, proxyMode) = ("quota-backend-bytes", "proxy-mode")
  static let (overlay, stubDomains) = ("overlay", "dns-stub-domain")
  static let trustedRanges = "trusted-cidr"
  /// The settings that can be set to their default explicitly. The default is stored as an empty
  /// value.
  static let withDefaultValue = [proxyMode, overlay, stubDomains, trustedRanges]
  static let (registries, scheduler) = ("registries.yaml", "scheduler.yaml")
  /// The files in the cluster directory, with the role that needs each.
  static let files: [String: HostRoles] = [registries: .node, scheduler: .controlPlane]

  /// Groups flags of the form `--NAME=VALUE` by name.
  static func values(ofFlags flags: [String], prefix: String) -> [String: String] {
    Dictionary(grouping: flags) { key(ofFlag: $0, prefix: prefix) }
      .mapValues { $0.joined(separator: "\n") }
  }

  static func key(ofFlag flag: String, prefix: String) -> String {
    prefix + (flag.split(atFirst: "=")?.before ?? flag[...]).dropFirst(2)
  }

  static func value(ofFile contents: Bytes) -> String { Hex.encode(Digest.hash(contents, .sha256)) }
}

extension ListOptions {
  /// The keys of the cluster settings that these options change.
  var settingKeys: [String] {
    func keys(_ change: ListChange, _ prefix: String) -> [String] {
      (change.added + change.removed).map { SettingKey.key(ofFlag: $0, prefix: prefix) }
    }
    return keys(self[.agentFlags], SettingKey.agentFlag)
      + keys(self[.apiServerFlags], SettingKey.apiServerFlag)
      + (self[.stubDomains].isEmpty ? [] : [SettingKey.stubDomains])
      + (self[.trustedRanges].isEmpty ? [] : [SettingKey.trustedRanges])
  }
}

extension ClusterSettings {
  func limited(to roles: HostRoles) -> ClusterSettings {
    excluding(SettingKey.files.filter { !roles.contains($0.value) }.map(\.key))
  }
}

extension ClusterPlan {
  /// The values of the settings that are not files.
  var settingValues: [String: String] {
    var values = SettingKey.values(ofFlags: nodeSettings.agentFlags, prefix: SettingKey.agentFlag)
      .merging(SettingKey.values(ofFlags: apiServerFlags, prefix: SettingKey.apiServerFlag)) { $1 }
    values[SettingKey.quota] = storeQuotaBytes > 0 ? "\(storeQuotaBytes)" : nil
    values[SettingKey.proxyMode] = network.proxyMode?.rawValue
    values[SettingKey.overlay] = network.overlay == .hostRoutes ? nil : network.overlay.rawValue
    values[SettingKey.stubDomains] =
      network.stubDomains.isEmpty ? nil : network.stubDomains.joined(separator: ",")
    values[SettingKey.trustedRanges] =
      network.trustedRanges.isEmpty ? nil : network.trustedRanges.commaList
    return values
  }

  /// Changes the settings that are not files.
  mutating func setSettingValues(_ values: [String: String]) {
    for (key, value) in values.sorted(by: <) {
      func replaceFlags(_ flags: inout [String], prefix: String) {
        guard key.hasPrefix(bytes: prefix) else { return }
        let (name, lines) = ("--" + key.dropFirst(prefix.count), value.split(byte: "\n"))
        flags = ListChange(added: lines.map(String.init), removed: [name]).applied(to: flags)
      }
      replaceFlags(&nodeSettings.agentFlags, prefix: SettingKey.agentFlag)
      replaceFlags(&apiServerFlags, prefix: SettingKey.apiServerFlag)
      if key == SettingKey.quota { storeQuotaBytes = Int64(value) ?? 0 }
      if key == SettingKey.proxyMode { network.proxyMode = ProxyMode(rawValue: value) }
      if key == SettingKey.overlay { network.overlay = OverlayMode(rawValue: value) ?? .hostRoutes }
      if key == SettingKey.trustedRanges {
        network.trustedRanges = value.split(byte: ",").compactMap { IPRange(String($0)) }
      }
      if key == SettingKey.stubDomains {
        network.stubDomains = value.split(byte: ",").filter { !$0.isEmpty }.map(String.init)
      }
    }
  }

  /// Throws if a component on this host would reject its flags.
  func checkSettings() throws {
    try checkRoutingFamilies()
    if let problem = routingProblems.first { throw problem }
    if roles.contains(.node) { _ = try ClusterOptions.validatedAgentFlags(nodeSettings.agentFlags) }
    if roles.contains(.controlPlane) { _ = try APIServerOptions.validated(apiServerFlags) }
  }
}

/// This host's values of the cluster settings, in its plan and its files.
struct HostSettings {
  let directory: ClusterDirectory

  private var appliedFile: String { directory.pki + "/applied-settings.json" }

  func values(in plan: ClusterPlan) throws -> [String: String] {
    try plan.settingValues.merging(fileContents().mapValues(SettingKey.value(ofFile:))) { $1 }
  }

  func fileContents() throws -> [String: Bytes] {
    try SettingKey.files.keys.reduce(into: [:]) { files, name in
      let path = "\(directory.path)/\(name)"
      if Files.exists(path) { files[name] = try Files.read(path) }
    }
  }

  func readAppliedSettings() throws -> AppliedSettings {
    AppliedSettings(try Files.readJSON(appliedFile)) ?? AppliedSettings()
  }

  func saveAppliedSettings(_ applied: AppliedSettings) throws {
    try Files.update(appliedFile, to: Bytes(applied.json.text(.indented) + "\n"))
  }

  /// Writes the files among `keys`, and deletes those that have no contents.
  func writeFiles(_ keys: some Sequence<String>, contents: [String: Bytes]) throws {
    for name in keys where SettingKey.files[name] != nil {
      let path = "\(directory.path)/\(name)"
      if let bytes = contents[name] {
        try Files.update(path, to: bytes)
      } else {
        try Files.removeTree(path)
      }
    }
  }

  /// Applies the settings on a joining host, before any component runs. The caller saves the plan.
  func applyInitialSettings(_ settings: ClusterSettings, in plan: inout ClusterPlan) throws {
    for step in AppliedSettings().steps(to: settings, local: try values(in: plan)) {
      switch step {
      case .record(let applied): try saveAppliedSettings(applied)
      case .write(let changes):
        plan.setSettingValues(changes)
        try writeFiles(changes.keys, contents: settings.files.compactMapValues(Base64.decode))
      case .restartComponents: break
      }
    }
  }
}
