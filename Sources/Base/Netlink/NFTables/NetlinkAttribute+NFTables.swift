import Base

extension NetlinkAttribute {
  /// Every message about a table or its contents names the table under this number.
  static let tableName: UInt16 = 1
  /// The kernel's `NFTA_LIST_ELEM`.
  static let listItem: UInt16 = 1
  /// The kernel's `NFTA_DATA_VALUE`.
  static let plainData: UInt16 = 1

  /// Writes a number in 32 bits, big-endian, as nftables has nearly all of its numbers.
  init(_ type: UInt16, word: some FixedWidthInteger) {
    self.init(type, number: UInt32(truncatingIfNeeded: word).byteSwapped)
  }

  func word() throws(NetlinkError) -> UInt32 { UInt32(bigEndian: try number()) }
}

extension [NetlinkAttribute] {
  /// Tells whether these attributes from the kernel say all that `written` says.
  ///
  /// The bytes cannot be compared: the kernel lists attributes in an order of its own, leaves
  /// zeros out, and adds handles and defaults that differ between its versions.
  func matches(_ written: [NetlinkAttribute]) throws(NetlinkError) -> Bool {
    for expected in written {
      let number = expected.type & ~NetlinkAttribute.nestedFlag
      let isMatch =
        switch self[type: number] {
        case nil: expected.value.array.allSatisfy { $0 == 0 }
        case let found? where number == expected.type: found.value == expected.value
        case let nest?: try nest.nested().matches(expected.nested())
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
