import Base
import Netlink
import NetworkModel

/// The chains and sets that enforce one policy. Their names begin with `np/NAMESPACE/NAME`.
///
///     ingress or egress --a selected pod--> np/…/ingress --a peer--> np/…/ingress/0 --> accept
///
/// The rules depend only on the policy. Pods appear only as set elements.
struct PolicyRules: Sendable {
  let policy: NetworkPolicy
  /// The set of this node's pods that the policy selects.
  let selectedPods: NFTSet
  private(set) var peers: [(set: NFTSet, group: PolicyPodSelector)] = []
  private(set) var namedPorts: [NFTSet] = []
  private(set) var chains: [NFTChain] = []
  /// Distinguishes the policies of a namespace that have the same `shortName`.
  let nameSuffix: Int
  private let stem: String
  private let family: IPFamily

  /// The length at which policy names are truncated. The kernel accepts names of up to 255 bytes,
  /// and a policy name alone may have 253.
  private static let nameBytesMax = 120

  /// Returns the name of a policy in the kernel. It is not unique, because a user can choose long
  /// names that give the same result.
  static func shortName(_ name: String) -> String {
    guard name.utf8.count > nameBytesMax else { return name }
    return "\(name.prefix(nameBytesMax))_\(String(CRC32C.checksum(Bytes(name)), radix: 16))"
  }

  init(_ policy: NetworkPolicy, family: IPFamily, variant: Int = 0) {
    (self.policy, self.family, self.nameSuffix) = (policy, family, variant)
    stem =
      "np/\(policy.namespace)/\(Self.shortName(policy.name))\(variant > 0 ? "_\(variant)" : "")"
    selectedPods = NFTSet("\(stem)/pods", key: [.destinationAddress])
    for direction in NetworkPolicy.Direction.allCases {
      guard let rules = policy.rules(direction), !rules.isEmpty else { continue }
      let chain = "\(stem)/\(direction.rawValue)"
      let all = rules.enumerated().flatMap { addRule($1, named: "\(chain)/\($0)", direction.peer) }
      chains.append(NFTChain(chain, rules: all))
    }
  }

  /// Returns the rule that sends a selected pod's packets to this policy's chain, or nil if the
  /// policy allows nothing in this direction.
  func jumpToPolicyChainRule(_ direction: NetworkPolicy.Direction) -> NFTRule? {
    guard policy.rules(direction)?.isEmpty == false else { return nil }
    return [
      .isMember([direction.selectedPodField], in: selectedPods),
      .jump("\(stem)/\(direction.rawValue)"),
    ]
  }

  /// Returns the set of the address and port number of every pod port with this name. Policies
  /// share it.
  static func namedPortSet(_ transport: IPProtocol, _ name: String) -> NFTSet {
    NFTSet("port/\(transport)/\(name)", key: [.destinationAddress, .destinationPort])
  }

  /// Returns the nftables rules for one policy rule. Its ports get a separate chain, so that the
  /// number of rules is peers plus ports, not peers times ports.
  private mutating func addRule(
    _ rule: NetworkPolicy.Rule, named name: String, _ field: NFTField
  ) -> [NFTRule] {
    var action = NFTStatement.accept
    if let ports = rule.ports {
      let rules = ports.map { matchRule($0) + [.accept] }
      chains.append(NFTChain(name, rules: rules))
      action = .jump(name)
    }
    guard let peers = rule.peers else { return [[action]] }
    return peers.enumerated().compactMap { index, peer -> NFTRule? in
      let name = "\(name)/peer-\(index)"
      switch peer {
      case .pods(let group):
        let set = NFTSet(name, key: [.sourceAddress])
        self.peers.append((set, group))
        return [.isMember([field], in: set), action]
      case .block(let range, _) where range.family != family: return nil
      case .block(let range, []): return [.within(field, range), action]
      case .block(let range, let except):
        chains.append(
          NFTChain(name, rules: except.map { [.within(field, $0), .return] } + [[action]]))
        return [.within(field, range), .jump(name)]
      }
    }
  }

  private mutating func matchRule(_ port: NetworkPolicy.Port) -> NFTRule {
    switch port {
    case .numbered(let transport, let numbers) where numbers == 0...UInt16.max:
      return [.transport(transport)]
    case .numbered(let transport, let numbers) where numbers.count == 1:
      return [.transport(transport), .destinationPort(numbers.lowerBound)]
    case .numbered(let transport, let numbers):
      return [.transport(transport), .destinationPorts(numbers)]
    case .named(let transport, let name):
      let set = Self.namedPortSet(transport, name)
      namedPorts.append(set)
      return [.transport(transport), .isMember(set.key, in: set)]
    }
  }
}

extension NetworkPolicy.Direction {
  var selectedPodField: NFTField { self == .ingress ? .destinationAddress : .sourceAddress }

  var peer: NFTField { self == .ingress ? .sourceAddress : .destinationAddress }
}
