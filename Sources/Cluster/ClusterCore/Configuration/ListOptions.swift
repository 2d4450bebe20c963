import Base
import NodeAgentCore
import NodeNetworkCore

/// The flags that change the saved lists of a cluster, entry by entry.
public struct ListOptions: Sendable {
  private var changes: [List: ListChange] = [:]

  /// A saved list, by the name of the flag that adds to it.
  public enum List: String, CaseIterable, Sendable {
    case agentFlags = "agent-flag"
    case apiServerFlags = "apiserver-flag"
    case stubDomains = "dns-stub-domain"
    case apiNames = "tls-san"
    case bgpPeers = "bgp-peer"
    case trustedRanges = "trusted-cidr"

    /// Whether the entries are flags of a component, each as `--NAME=VALUE`.
    var holdsFlags: Bool { self == .agentFlags || self == .apiServerFlags }

    /// Each flag is a setting of its own. Any other list is one setting.
    func settingKey(of entry: String) -> String {
      holdsFlags ? rawValue + "." + entry.dropFirst(2).prefix { $0 != "=" } : rawValue
    }
  }

  public init() {}

  public var isEmpty: Bool { changes.isEmpty }

  /// The keys of the cluster settings that these options change.
  public var settingKeys: [String] {
    SettingKey.lists.flatMap { list in
      let cleared = self[list].clears && !list.holdsFlags ? [list.rawValue] : []
      return (self[list].added + self[list].removed).map(list.settingKey) + cleared
    }
  }

  public subscript(list: List) -> ListChange {
    get { changes[list] ?? ListChange() }
    set { changes[list] = newValue }
  }

  /// Removes the entry that is named as `LIST.NAME`, such as `agent-flag.max-pods`.
  public mutating func unset(_ setting: String) throws(InvalidFlagError) {
    guard let (prefix, name) = setting.split(atFirst: "."), !name.isEmpty,
      let list = List(rawValue: String(prefix))
    else {
      throw InvalidFlagError(
        "cannot unset \"\(setting)\": expected LIST.NAME, such as agent-flag.max-pods, where LIST "
          + "is one of " + List.allCases.map(\.rawValue).commaSeparated)
    }
    self[list].removed.append((list.holdsFlags ? "--" : "") + name)
  }

  /// Changes the lists. Only the components can validate their flags. With `isRepeated`, entries
  /// may have been removed already.
  public func apply(to plan: inout ClusterPlan, isRepeated: Bool = false) throws {
    for list in List.allCases {
      guard let change = changes[list] else { continue }
      let saved = plan.entries(of: list)
      if !isRepeated, let name = change.missingName(in: saved) {
        let setting = "\(list.rawValue).\(name.dropFirst(list.holdsFlags ? 2 : 0))"
        throw InvalidFlagError("cannot unset \"\(setting)\": it is not set")
      }
      plan.setEntries(change.applied(to: saved), of: list)
    }
    if changes[.bgpPeers] != nil, plan.network.bgp.peers.count > BGPSettings.peersMax {
      throw InvalidFlagError("--bgp-peer: at most \(BGPSettings.peersMax) peers are supported")
    }
    for entry in self[.stubDomains].added { try plan.checkStubDomain(entry) }
  }
}

extension ClusterPlan {
  public func entries(of list: ListOptions.List) -> [String] {
    switch list {
    case .agentFlags: nodeSettings.agentFlags
    case .apiServerFlags: apiServerFlags
    case .stubDomains: network.stubDomains
    case .apiNames: membership?.apiNames ?? []
    case .bgpPeers: network.bgp.peers.map(\.description)
    case .trustedRanges: network.trustedRanges.map(\.description)
    }
  }

  mutating func setEntries(_ entries: [String], of list: ListOptions.List) {
    switch list {
    case .agentFlags: nodeSettings.agentFlags = entries
    case .apiServerFlags: apiServerFlags = entries
    case .stubDomains: network.stubDomains = entries
    case .apiNames: membership?.apiNames = entries
    case .trustedRanges: network.trustedRanges = entries.compactMap { IPRange($0) }
    case .bgpPeers: network.bgp.peers = entries.compactMap { BGPPeer($0) }
    }
  }

  /// Throws if the cluster's DNS server would never query the server of a stub domain.
  fileprivate func checkStubDomain(_ entry: String) throws {
    guard let (domain, server) = entry.split(atFirst: "=") else { return }
    if server == "\(serviceRanges[0].first.advanced(by: 10)):53" {
      throw InvalidFlagError(
        "--dns-stub-domain: \(server) is the cluster's own DNS server; give the address of the "
          + "server that has the records of \(domain)")
    }
    let clusterDomain =
      nodeSettings.agentFlags.compactMap { $0.removingPrefix("--cluster-domain=") }.last
      .flatMap { $0.isEmpty ? nil : $0 } ?? NetworkSettings().clusterDomain
    guard ".\(domain)".lowercased().hasSuffix(bytes: ".\(clusterDomain)") else { return }
    throw InvalidFlagError(
      "--dns-stub-domain: the cluster answers all names in \(clusterDomain) itself; choose a "
        + "domain outside it")
  }
}
