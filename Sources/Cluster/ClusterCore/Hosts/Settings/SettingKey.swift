import Base
import JSON
import NodeNetworkCore

/// The keys of the cluster settings.
public enum SettingKey {
  /// The key prefixes that are followed by a flag name. The value has one line for each occurrence
  /// of the flag.
  public static let (agentFlag, apiServerFlag) = ("agent-flag.", "apiserver-flag.")
  public static let (quota, proxyMode) = ("quota-backend-bytes", "proxy-mode")
  public static let (overlay, stubDomains) = ("overlay", "dns-stub-domain")
  public static let trustedRanges = "trusted-cidr"
  /// The settings that can be set to their default explicitly. The default is stored as an empty
  /// value.
  static let withDefaultValue = [proxyMode, overlay, stubDomains, trustedRanges]
  public static let (registries, scheduler) = ("registries.yaml", "scheduler.yaml")
  /// The files in the cluster directory, with the role that needs each.
  public static let files: [String: HostRoles] = [registries: .node, scheduler: .controlPlane]

  /// Groups flags of the form `--NAME=VALUE` by name.
  public static func values(ofFlags flags: [String], prefix: String) -> [String: String] {
    Dictionary(grouping: flags) { key(ofFlag: $0, prefix: prefix) }
      .mapValues { $0.joined(separator: "\n") }
  }

  public static func key(ofFlag flag: String, prefix: String) -> String {
    prefix + (flag.split(atFirst: "=")?.before ?? flag[...]).dropFirst(2)
  }

}

extension ListOptions {
  /// The keys of the cluster settings that these options change.
  public var settingKeys: [String] {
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
  public func limited(to roles: HostRoles) -> ClusterSettings {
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
  public mutating func setSettingValues(_ values: [String: String]) {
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

}
