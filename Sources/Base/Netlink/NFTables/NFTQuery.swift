public import Base

/// The kernel's `NFT_MSG_` numbers, with nftables' subsystem in the high byte.
enum NFTMessageType: UInt16 {
  case newTable = 0x0A00
  case getTable, deleteTable
  case newChain, getChain, deleteChain
  case newRule, getRule, deleteRule
  case newSet, getSet, deleteSet
  case newElements, getElements, deleteElements
  case newGeneration, getGeneration
}

/// Requests that read nftables tables. Tables of different families may have the same name.
public enum NFTQuery {
  private static let generationField: UInt16 = 1

  /// The request fails with `Errno.notFound` if the table does not exist.
  public static func tableRequest(named name: String, family: IPFamily) -> NetlinkMessage {
    makeRequest(.getTable, table: name, family, flags: [])
  }

  /// Dumps a table's sets, chains and rules, for an `NFTTableDump`.
  public static func layoutRequests(of table: String, family: IPFamily) -> [NetlinkMessage] {
    [.getSet, .getChain, .getRule].map { makeRequest($0, table: table, family, flags: .dump) }
  }

  public static func elementsRequest(of set: String, in table: String, family: IPFamily)
    -> NetlinkMessage
  {
    makeRequest(
      .getElements, table: table, family, flags: .dump,
      [.init(NFTElement.AttributeType.listSet, text: set)])
  }

  /// The request for the ruleset generation, which increases by one with each transaction on any
  /// table in the namespace.
  public static var generation: NetlinkMessage {
    NetlinkMessage(type: NFTMessageType.getGeneration.rawValue, header: Netfilter.encodeHeader(nil))
  }

  public static func generation(in reply: NetlinkMessage) throws(NetlinkError) -> UInt32 {
    try reply.nftFields().requiredAttribute(generationField).bigEndianUInt32()
  }

  private static func makeRequest(
    _ type: NFTMessageType, table: String, _ family: IPFamily, flags: NetlinkMessage.Flags,
    _ fields: [NetlinkAttribute] = []
  ) -> NetlinkMessage {
    NetlinkMessage(
      type: type.rawValue, flags: flags, header: Netfilter.encodeHeader(family),
      [.init(NetlinkAttribute.tableName, text: table)] + fields)
  }
}
