import Base
import JSON
import Netlink
import NetworkModel
import Objects
import Testing

@testable import NodeNetworkCore

@Suite struct `The network policy table` {
  @Test(arguments: IPFamily.allCases)
  func `the rules match the policy evaluator after every change and leak no set elements`(
    family: IPFamily
  ) {
    var outcomes: [Bool: Int] = [:]
    for seed in 1...10 as ClosedRange<UInt64> {
      var scenario = PolicyScenario(family, seed: seed)
      for _ in 0..<60 {
        scenario.change()
        for _ in 0..<20 { outcomes[scenario.tryConnection(), default: 0] += 1 }
      }
      scenario.removePolicies()
      #expect(scenario.table.isEmpty && scenario.table.elements.isEmpty)
      #expect(scenario.kernel.sets.values.allSatisfy { $0.isEmpty })
    }
    #expect(outcomes[true, default: 0] > 500 && outcomes[false, default: 0] > 500)
  }

  @Test func `long policy names map to distinct names within the kernel's limit`() {
    let names = ["a", "b"].map { last in
      let name = String(repeating: "n", count: 252) + last
      let policy = NetworkPolicy(namespace: String(name.prefix(63)), name: name, spec: [:])
      return PolicyRules(policy, family: .v4).selectedPods.name
    }
    #expect(names[0] != names[1] && names[0].count < 256)
  }

  @Test func `policies whose long names have the same checksum get distinct names`() {
    var table = PolicyTable(family: .v4)
    let names = ["vrsvxkqp", "edknxurb"].map { String(repeating: "p", count: 120) + $0 }
    #expect(PolicyRules.shortName(names[0]) == PolicyRules.shortName(names[1]))
    for name in names {
      let spec: JSONValue = ["podSelector": [:], "ingress": [["from": [["podSelector": [:]]]]]]
      let policy = NetworkPolicy(namespace: "x", name: name, spec: spec)
      table.apply(.policy(namespace: "x", name: name, policy))
    }
    let pod = PolicyPod(
      namespace: "x", addresses: [PolicyScenario.address(0, .v4)], labels: [:], ports: [])
    table.setPod(pod, in: "x", from: .agent(uid: "u"))
    _ = table.takeChanges()
    #expect(Set(table.layout.sets.map(\.name)).count { $0.hasPrefix("np/x/") } == 4)
  }

  @Test func `an invalid part of a policy allows nothing`() {
    let rule: JSONValue = [
      "from": [["ipBlock": ["cidr": "10.0.0.0/8", "except": ["::/9"]]], [:]],
      "ports": [["port": 90, "endPort": 80], ["port": 70000], ["protocol": "ICMP"]],
    ]
    let read = NetworkPolicy(namespace: "x", name: "p", spec: ["ingress": [rule]]).rules(.ingress)
    #expect(read?.first?.peers == [] && read?.first?.ports == [])
  }
}

/// Random changes to policies, namespaces and pods. Even-numbered pods run on this node.
private struct PolicyScenario {
  private(set) var table: PolicyTable
  private(set) var kernel = ModelKernel()
  private let seed: UInt64
  private var random: PRNG
  private var policies: [Int: NetworkPolicy] = [:]
  private var namespaces: [String: [String: String]] = [:]
  private var pods: [Int: PolicyPod] = [:]

  private static let count = 6
  private static let red: JSONValue = ["matchLabels": ["colour": "red"]]
  private static let peers: [JSONValue] = [
    ["podSelector": red], ["podSelector": [:]], ["namespaceSelector": red],
    ["namespaceSelector": [:], "podSelector": red], ["ipBlock": ["cidr": "10.0.0.2/31"]],
    ["ipBlock": ["cidr": "0.0.0.0/0", "except": ["10.0.0.0/30"]]],
    ["ipBlock": ["cidr": "fd00::/64", "except": ["fd00::2/127"]]],
  ]
  private static let ports: [JSONValue] = [
    ["port": 80], ["port": 81, "endPort": 82], ["protocol": "UDP"], ["port": "web"],
  ]

  init(_ family: IPFamily, seed: UInt64) {
    (table, self.seed, random) = (PolicyTable(family: family), seed, PRNG(seed: seed))
    kernel.commit(table.layout.creation)
  }

  mutating func change() {
    for _ in 0...random.randomBelow(3) as ClosedRange<Int> {
      changeOne(random.randomBelow(Self.count))
    }
    kernel.commit(table.takeChanges())
  }

  mutating func removePolicies() {
    for policy in policies.values {
      table.apply(.policy(namespace: policy.namespace, name: policy.name, nil))
    }
    kernel.commit(table.takeChanges())
  }

  /// Compares the kernel with the policy evaluator at one end of a connection, and returns the
  /// result.
  mutating func tryConnection() -> Bool {
    let (client, server) = (random.randomBelow(Self.count), random.randomBelow(Self.count))
    let (direction, family) = (pick(NetworkPolicy.Direction.allCases), table.family)
    let packet = ModelKernel.Packet(
      source: Self.address(client, family),
      target: IPEndpoint(Self.address(server, family), port: pick([80, 81, 82, 83])),
      transport: pick([.tcp, .tcp, .udp]))
    let decision = NetworkPolicyEvaluator(Array(policies.values), namespaces: namespaces).evaluate(
      direction, from: .init(packet.source, of: pods[client]),
      to: .init(packet.target.address, of: pods[server]), packet.transport, port: packet.target.port
    )
    let isLocal = (direction == .egress ? client : server).isMultiple(of: 2)
    let isDropped =
      kernel.run(packet, through: direction == .egress ? "leaving" : "entering") == false
    let isDenied = if case .denied = decision { isLocal } else { false }
    #expect(isDropped == isDenied, "seed \(seed): \(direction) of \(packet)")
    return isDropped
  }

  private mutating func changeOne(_ number: Int) {
    let (namespace, name) = (number < 3 ? "x" : "y", "\(number)")
    let (labels, isDeleted) = (
      ["colour": pick(["red", "blue"])], random.randomBool(Probability(1, in: 5))
    )
    switch pick(["namespace", "policy", "pod", "pod"]) {
    case "namespace":
      namespaces[namespace] = isDeleted ? nil : labels
      table.apply(.namespace(namespace, labels: namespaces[namespace]))
    case "policy":
      policies[number] =
        isDeleted ? nil : NetworkPolicy(namespace: namespace, name: name, spec: spec())
      table.apply(.policy(namespace: namespace, name: name, policies[number]))
    default:
      let pod = PolicyPod(
        namespace: namespace, addresses: IPFamily.allCases.map { Self.address(number, $0) },
        labels: labels, ports: [NamedPort(name: "web", transport: .tcp, number: pick([80, 83]))])
      pods[number] = isDeleted ? nil : pod
      table.apply(PolicyRecord(.pod(namespace: namespace, name: name), value: pods[number]?.record))
      if number.isMultiple(of: 2) {
        table.setPod(pods[number], in: namespace, from: .agent(uid: name))
      }
    }
  }

  private mutating func spec() -> JSONValue {
    let rules = (0..<2).map { _ -> JSONValue in
      [
        "from": randomList(Self.peers), "to": randomList(Self.peers),
        "ports": randomList(Self.ports),
      ]
    }
    return [
      "podSelector": pick([Self.red, [:]]), "policyTypes": randomList(["Ingress", "Egress"]),
      "ingress": randomList(rules), "egress": randomList(rules),
    ]
  }

  static func address(_ number: Int, _ family: IPFamily) -> IPAddress {
    IPAddress(family, bits: family == .v4 ? 10 << 24 : 0xFD << 120).advanced(by: UInt128(number))
  }

  private mutating func pick<Value>(_ values: [Value]) -> Value {
    values[random.randomBelow(values.count)]
  }

  private mutating func randomList(_ values: [JSONValue]) -> JSONValue {
    .array((0..<pick([0, 1, 1, 2])).map { _ in pick(values) })
  }
}
