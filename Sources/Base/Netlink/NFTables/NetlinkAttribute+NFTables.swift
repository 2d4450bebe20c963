import Base

extension NetlinkAttribute {
  /// The attribute type of the table name, in every message about a table or its contents.
  static let tableName: UInt16 = 1
  /// The kernel's `NFTA_LIST_ELEM`.
  static let listItem: UInt16 = 1
  /// The kernel's `NFTA_DATA_VALUE`.
  static let plainData: UInt16 = 1

  /// Creates an attribute with a 32-bit big-endian value, the format of most nftables numbers.
  init(_ type: UInt16, word: some FixedWidthInteger) {
    self.init(type, number: UInt32(truncatingIfNeeded: word).byteSwapped)
  }

  func bigEndianUInt32() throws(NetlinkError) -> UInt32 { UInt32(bigEndian: try number()) }
}

extension [NetlinkAttribute] {
  /// Returns whether these attributes from the kernel include all the values in `written`.
  ///
  /// A byte comparison does not work: the kernel reorders attributes, omits zeros, and adds handles
  /// and defaults that differ between versions.
  func includesAll(_ written: [NetlinkAttribute]) throws(NetlinkError) -> Bool {
    for expected in written {
      let number = expected.type & ~NetlinkAttribute.nestedFlag
      let isMatch =
        switch self[type: number] {
        case nil: expected.value.array.allSatisfy { $0 == 0 }
        case let found? where number == expected.type: found.value == expected.value
        case let nest?: try nest.nestedAttributes().includesAll(expected.nestedAttributes())
        }
      guard isMatch else { return false }
    }
    return true
  }
}

extension NetlinkMessage {
  func nftFields() throws(NetlinkError) -> [NetlinkAttribute] {
    try attributes(after: Netfilter.headerBytes)
  }
}
