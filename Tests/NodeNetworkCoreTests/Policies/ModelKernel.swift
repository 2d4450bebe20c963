import Base
import Netlink
import Testing

/// A model of an nftables table. It rejects the changes that the kernel rejects, and evaluates
/// packets.
struct ModelKernel {
  private(set) var sets: [String: Set<NFTElement>] = [:]
  private var chains: [String: [NFTRule]] = [:]

  /// The first packet of a connection that the node forwards.
  struct Packet {
    let source: IPAddress
    let target: IPEndpoint
    let transport: IPProtocol

    func address(_ field: NFTField) -> IPAddress {
      field == .sourceAddress ? source : target.address
    }

    func element(_ fields: [NFTField]) -> NFTElement {
      NFTElement(
        fields.reduce(NFTTuple()) {
          $1 == .destinationPort ? $0.appending(port: target.port) : $0.appending(address($1))
        })
    }
  }

  mutating func commit(_ changes: [NFTChange]) {
    for change in changes where !apply(change) { Issue.record("the kernel refuses \(change)") }
  }

  private mutating func apply(_ change: NFTChange) -> Bool {
    switch change {
    case .addTable, .deleteTable: false
    case .addSet(let set): sets.updateValue([], forKey: set.name) == nil
    case .deleteSet(let name): sets.removeValue(forKey: name) != nil
    case .addChain(let chain): chains.updateValue([], forKey: chain.name) == nil
    case .deleteChain(let name): chains.removeValue(forKey: name) == []
    case .addRules(let chain): chains.updateValue(chain.rules, forKey: chain.name) == []
    case .deleteRules(let name): chains.updateValue([], forKey: name) != nil
    case .addElements(let all, let set): all.allSatisfy { sets[set]?.insert($0).inserted == true }
    case .deleteElements(let all, let set): all.allSatisfy { sets[set]?.remove($0) != nil }
    }
  }

  /// Returns whether a chain accepts the packet, or nil if it returns to the calling chain.
  func run(_ packet: Packet, through chain: String) -> Bool? {
    for rule in chains[chain] ?? [] where rule.dropLast().allSatisfy({ matches($0, packet) }) {
      switch rule.last {
      case .accept: return true
      case .drop: return false
      case .return: return nil
      case .goto(let next): return run(packet, through: next)
      case .jump(let next): if let verdict = run(packet, through: next) { return verdict }
      default: Issue.record("\(rule) has no verdict")
      }
    }
    return nil
  }

  private func matches(_ statement: NFTStatement, _ packet: Packet) -> Bool {
    switch statement {
    case .within(let field, let range): range.contains(packet.address(field))
    case .transport(let transport): packet.transport == transport
    case .destinationPort(let port): packet.target.port == port
    case .destinationPorts(let ports): ports.contains(packet.target.port)
    case .isMember(let fields, let set): sets[set.name]?.contains(packet.element(fields)) == true
    default: false
    }
  }
}
