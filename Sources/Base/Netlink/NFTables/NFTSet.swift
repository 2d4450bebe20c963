import Base

/// The declaration of an nftables set, in which rules look up packet fields. A set with a `value`
/// is a map.
public struct NFTSet: Hashable, Sendable {
  public let name: String
  public let key: [NFTField]
  public let value: [NFTField]
  /// The maximum number of elements, or nil for no limit.
  public let capacity: UInt32?
  /// Whether rules populate the set with expiring elements. Otherwise, user space populates it.
  public let isDynamic: Bool

  /// The kernel's `NFTA_SET_` numbers.
  enum AttributeType {
    static let name: UInt16 = 2
    static let flags: UInt16 = 3
    static let keyType: UInt16 = 4
    static let keyLength: UInt16 = 5
    static let valueType: UInt16 = 6
    static let valueLength: UInt16 = 7
    static let description: UInt16 = 9
    static let id: UInt16 = 10
    static let userData: UInt16 = 13
    static let descriptionSize: UInt16 = 1
  }

  /// The kernel's `NFT_SET_` flags.
  enum Flag {
    static let anonymous: UInt32 = 0x1
    static let map: UInt32 = 0x8
    static let timeout: UInt32 = 0x10
    static let dynamic: UInt32 = 0x20
  }

  public init(
    _ name: String, key: [NFTField], value: [NFTField] = [], capacity: UInt32? = nil,
    isDynamic: Bool = false
  ) {
    precondition(
      max(key.registerCount(.v6), value.registerCount(.v6)) <= NFTTuple.countMax,
      "too many fields for a tuple")
    self.name = name
    self.key = key
    self.value = value
    self.capacity = capacity
    self.isDynamic = isDynamic
  }

  func declarationAttributes(_ family: IPFamily) -> [NetlinkAttribute] {
    var flags = isDynamic ? Flag.dynamic | Flag.timeout : 0
    var fields: [NetlinkAttribute] = [
      .init(AttributeType.name, text: name),
      .init(AttributeType.keyType, word: NFTTypeMetadata.concatenatedType(of: key, family)),
      .init(AttributeType.keyLength, word: 4 * key.registerCount(family)),
    ]
    if !value.isEmpty {
      flags |= Flag.map
      fields.append(
        .init(AttributeType.valueType, word: NFTTypeMetadata.concatenatedType(of: value, family)))
      fields.append(.init(AttributeType.valueLength, word: 4 * value.registerCount(family)))
    }
    if let capacity {
      let size = NetlinkAttribute(AttributeType.descriptionSize, word: capacity)
      fields.append(.init(AttributeType.description, nesting: [size]))
    }
    return fields + [.init(AttributeType.flags, word: flags)]
  }
}
