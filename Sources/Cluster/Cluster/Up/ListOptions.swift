import Base
import ClusterCore
import CommandKit
import Daemons
import NodeAgentCore
import NodeNetworkCore

/// The flags that change the saved lists of a cluster, entry by entry.
struct ListOptions {
  private var changes: [List: ListChange] = [:]

  /// A saved list, by the name of the flag that adds to it.
  enum List: String, CaseIterable {
    case agentFlags = "agent-flag"
    case apiServerFlags = "apiserver-flag"
    case stubDomains = "dns-stub-domain"
    case apiNames = "tls-san"
    case bgpPeers = "bgp-peer"
    case trustedRanges = "trusted-cidr"

    fileprivate var entryPrefix: String {
      self == .agentFlags || self == .apiServerFlags ? "--" : ""
    }
  }

  init() {}

  /// Reads the flags of the lists that the command declares.
  init(_ values: FlagValues) throws {
    for list in List.allCases where values.isGiven(list.rawValue) {
      changes[list] = ListChange(
        added: try Self.entries(of: list, in: values),
        clears: values.repeatedValues(list.rawValue).contains(""))
    }
    guard values.isGiven("unset") else { return }
    for setting in values.repeatedValues("unset") { try unset(setting) }
  }

  var isEmpty: Bool { changes.isEmpty }

  subscript(list: List) -> ListChange { changes[list] ?? ListChange() }

  /// Removes the entry that is named as `LIST.NAME`, such as `agent-flag.max-pods`.
  mutating func unset(_ setting: String) throws(InvalidFlagError) {
    guard let (prefix, name) = setting.split(atFirst: "."), !name.isEmpty,
      let list = List(rawValue: String(prefix))
    else {
      throw InvalidFlagError(
        "cannot unset \"\(setting)\": expected LIST.NAME, such as agent-flag.max-pods, where LIST "
          + "is one of " + List.allCases.map(\.rawValue).commaSeparated)
    }
    changes[list, default: ListChange()].removed.append(list.entryPrefix + name)
  }

  /// Changes the lists. Each is validated as a whole, because one entry may require or exclude
  /// another.
  func apply(to plan: inout ClusterPlan) throws {
    for list in List.allCases {
      guard let change = changes[list] else { continue }
      let saved = plan.entries(of: list)
      if let name = change.missingName(in: saved) {
        let setting = "\(list.rawValue).\(name.dropFirst(list.entryPrefix.count))"
        throw InvalidFlagError("cannot unset \"\(setting)\": it is not set")
      }
      try plan.setEntries(change.applied(to: saved), of: list)
    }
    for entry in self[.stubDomains].added { try plan.checkStubDomain(entry) }
  }

  /// Throws if the changes cannot be applied to a saved plan, or to a new one if that is nil.
  func validate(against saved: ClusterPlan?) throws {
    var plan = saved ?? ClusterPlan(token: "", members: [], nodes: [])
    try apply(to: &plan)
  }

  private static func entries(of list: List, in values: FlagValues) throws -> [String] {
    let texts = values.repeatedValues(list.rawValue).filter { !$0.isEmpty }
    let items = values.listValue(list.rawValue)
    switch list {
    case .agentFlags: return try ClusterOptions.normalizedAgentFlags(texts)
    case .apiServerFlags: return try texts.map(APIServerOptions.normalizedFlag)
    case .stubDomains: return try StubDomain.parseAll(items, flag: list.rawValue).map(\.description)
    case .bgpPeers: return try BGPFlags(values).peers?.map(\.description) ?? []
    case .trustedRanges:
      return try ProxyFlags(values: values).trustedRanges()?.map(\.description) ?? []
    case .apiNames:
      guard let invalid = items.first(where: { !NodeStoreKeys.isValidNodeName($0) }) else {
        return items
      }
      throw InvalidFlagError("--tls-san: \"\(invalid)\" is not a valid hostname or IPv4 address")
    }
  }
}

extension ClusterPlan {
  func entries(of list: ListOptions.List) -> [String] {
    switch list {
    case .agentFlags: nodeSettings.agentFlags
    case .apiServerFlags: apiServerFlags
    case .stubDomains: network.stubDomains
    case .apiNames: membership?.apiNames ?? []
    case .bgpPeers: network.bgp.peers.map(\.description)
    case .trustedRanges: network.trustedRanges.map(\.description)
    }
  }

  fileprivate mutating func setEntries(_ entries: [String], of list: ListOptions.List) throws {
    switch list {
    case .agentFlags: nodeSettings.agentFlags = try ClusterOptions.validatedAgentFlags(entries)
    case .apiServerFlags: apiServerFlags = try APIServerOptions.validated(entries)
    case .stubDomains: network.stubDomains = entries
    case .apiNames: membership?.apiNames = entries
    case .trustedRanges: network.trustedRanges = entries.compactMap { IPRange($0) }
    case .bgpPeers:
      guard entries.count <= BGPSettings.peersMax else {
        throw InvalidFlagError("--bgp-peer: at most \(BGPSettings.peersMax) peers are supported")
      }
      network.bgp.peers = entries.compactMap { BGPPeer($0) }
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
