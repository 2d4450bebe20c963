public import Base

/// Changes to one table, encoded so that the kernel applies them atomically.
public struct NFTTransaction {
  public private(set) var batch = NetlinkBatch()
  private let table: String
  private let family: IPFamily

  private static let beginType: UInt16 = 0x10
  private static let endType: UInt16 = 0x11
  /// A struct nfgenmsg that names nftables as the subsystem.
  private static let boundaryHeader = Bytes([0, 0, 0, 10])
  /// An element takes up to 100 bytes, and a list of them must stay under 64 KiB.
  private static let listElementsMax = 640

  public init(_ changes: [NFTChange], table: String, family: IPFamily) {
    self.table = table
    self.family = family
    batch.add(NetlinkMessage(type: Self.beginType, header: Self.boundaryHeader))
    for change in changes { write(change) }
    batch.add(NetlinkMessage(type: Self.endType, header: Self.boundaryHeader))
  }

  private mutating func write(_ change: NFTChange) {
    switch change {
    case .addTable: writeMessage(.newTable, .create) { _ in }
    case .deleteTable: writeMessage(.deleteTable) { _ in }
    case .addSet(let set):
      // The kernel requires an ID, although the rules refer to sets by name.
      let id = NetlinkAttribute(NFTSet.AttributeType.id, word: batch.count)
      let userData = NetlinkAttribute(
        NFTSet.AttributeType.userData, bytes: NFTTypeMetadata.userData(of: set, family))
      let fields = set.declarationAttributes(family) + [id, userData]
      writeMessage(.newSet, [.create, .exclusive]) { $0.write(fields) }
    case .deleteSet(let name):
      writeMessage(.deleteSet) { $0.writeAttribute(NFTSet.AttributeType.name, text: name) }
    case .addChain(let chain):
      writeMessage(.newChain, [.create, .exclusive]) { $0.write(chain.declaration) }
    case .deleteChain(let name):
      writeMessage(.deleteChain) { $0.writeAttribute(NFTChain.AttributeType.name, text: name) }
    case .addRules(let chain):
      for rule in chain.rules { append(rule, to: chain.name) }
    case .deleteRules(let chain):
      writeMessage(.deleteRule) { $0.writeAttribute(NFTChain.RuleAttributeType.chain, text: chain) }
    case .addElements(let elements, let set):
      writeElementMessages(.newElements, [.create, .exclusive], elements, of: set)
    case .deleteElements(let elements, let set):
      writeElementMessages(.deleteElements, [], elements.map { NFTElement($0.key) }, of: set)
    }
  }

  private mutating func append(_ rule: NFTRule, to chain: String) {
    let expressions = rule.flatMap { $0.expressions(family) }
    writeMessage(.newRule, [.create, .append]) { writer in
      writer.writeAttribute(NFTChain.RuleAttributeType.chain, text: chain)
      writer.writeNested(NFTChain.RuleAttributeType.expressions) { list in
        for expression in expressions {
          list.writeNested(NetlinkAttribute.listItem) { $0.write(expression.attributes) }
        }
      }
    }
  }

  private mutating func writeElementMessages(
    _ type: NFTMessageType, _ flags: NetlinkMessage.Flags, _ elements: [NFTElement], of set: String
  ) {
    for start in stride(from: 0, to: elements.count, by: Self.listElementsMax) {
      writeMessage(type, flags) { writer in
        writer.writeAttribute(NFTElement.AttributeType.listSet, text: set)
        writer.writeNested(NFTElement.AttributeType.listElements) { list in
          for element in elements[start...].prefix(Self.listElementsMax) {
            element.write(to: &list)
          }
        }
      }
    }
  }

  private mutating func writeMessage(
    _ type: NFTMessageType, _ flags: NetlinkMessage.Flags = [],
    _ fields: (inout NetlinkWriter) -> Void
  ) {
    batch.add(type: type.rawValue, flags: flags) { [table, family] writer in
      writer.buffer.write(Netfilter.encodeHeader(family))
      writer.writeAttribute(NetlinkAttribute.tableName, text: table)
      fields(&writer)
    }
  }
}
