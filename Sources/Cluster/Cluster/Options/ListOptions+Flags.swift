import Base
import ClusterCore
import CommandKit
import Daemons
import NodeAgentCore
import NodeNetworkCore

extension ListOptions {
  /// Reads the flags of the lists that the command declares.
  init(_ values: FlagValues) throws {
    self.init()
    for list in List.allCases where values.isGiven(list.rawValue) {
      self[list] = ListChange(
        added: try Self.entries(of: list, in: values),
        clears: values.repeatedValues(list.rawValue).contains(""))
    }
    for setting in values.ifGiven("unset", values.repeatedValues) ?? [] { try unset(setting) }
  }

  /// Throws if the changes cannot be applied to a saved plan, or to a new one if that is nil. Each
  /// list is validated as a whole, because one entry may require or exclude another.
  func validate(against saved: ClusterPlan?) throws {
    var plan = saved ?? ClusterPlan()
    try apply(to: &plan)
    if !self[.agentFlags].isEmpty {
      _ = try ClusterOptions.validatedAgentFlags(plan.nodeSettings.agentFlags)
    }
    if !self[.apiServerFlags].isEmpty { _ = try APIServerOptions.validated(plan.apiServerFlags) }
  }

  private static func entries(of list: List, in values: FlagValues) throws -> [String] {
    func flags(example: String) throws -> [String] {
      let texts = values.repeatedValues(list.rawValue).filter { !$0.isEmpty }
      guard texts.allSatisfy({ $0.contains(byte: "=") }) else {
        throw InvalidFlagError("--\(list.rawValue): expected NAME=VALUE, such as \(example)")
      }
      return texts.map { "--" + $0.drop { $0 == "-" } }
    }
    let items = values.listValue(list.rawValue)
    switch list {
    case .agentFlags: return try flags(example: "restart-backoff=1s")
    case .apiServerFlags:
      return try flags(example: "max-requests-inflight=800").map(APIServerOptions.withAbsolutePath)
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
