import Base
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
  /// The lists that are among the settings.
  static let lists: [ListOptions.List] = [
    .agentFlags, .apiServerFlags, .stubDomains, .trustedRanges,
  ]
}

extension ClusterPlan {
  /// The values of the settings that are not files.
  var settingValues: [String: String] {
    var values: [String: String] = [:]
    for list in SettingKey.lists {
      for (key, entries) in Dictionary(grouping: entries(of: list), by: list.settingKey) {
        values[key] = entries.joined(separator: list.holdsFlags ? "\n" : ",")
      }
    }
    values[SettingKey.quota] = storeQuotaBytes > 0 ? "\(storeQuotaBytes)" : nil
    values[SettingKey.proxyMode] = network.proxyMode?.rawValue
    values[SettingKey.overlay] = network.overlay == .hostRoutes ? nil : network.overlay.rawValue
    return values
  }

  func withSettingValues(_ values: [String: String]) -> ClusterPlan {
    var plan = self
    plan.setSettingValues(values)
    return plan
  }

  /// Changes the settings that are not files.
  public mutating func setSettingValues(_ values: [String: String]) {
    for (key, value) in values.sorted(by: <) {
      if key == SettingKey.quota { storeQuotaBytes = Int64(value) ?? 0 }
      if key == SettingKey.proxyMode { network.proxyMode = ProxyMode(rawValue: value) }
      if key == SettingKey.overlay { network.overlay = OverlayMode(rawValue: value) ?? .hostRoutes }
      for list in SettingKey.lists
      where list.holdsFlags ? key.hasPrefix(bytes: list.rawValue + ".") : key == list.rawValue {
        let kept = entries(of: list).filter { list.settingKey(of: $0) != key }
        setEntries(
          kept + value.split(byte: list.holdsFlags ? "\n" : ",").map(String.init), of: list)
      }
    }
  }
}
