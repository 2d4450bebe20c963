import Base

/// An instruction of the nftables virtual machine, as shown by `nft --debug=netlink`.
///
/// Instructions pass values in registers of four bytes, and work on the first one unless they take
/// an index. Arguments are keyed by the `NFTA_` numbers of their kind, such as `NFTA_PAYLOAD_`.
struct NFTExpression {
  /// The instruction's name and its arguments.
  let attributes: [NetlinkAttribute]

  private init(
    _ name: String, _ words: KeyValuePairs<UInt16, UInt32>, _ rest: [NetlinkAttribute] = []
  ) {
    attributes = [
      .init(1, text: name), .init(2, nesting: words.map { .init($0, word: $1) } + rest),
    ]
  }

  private static let first = registerNumber(0)

  /// Returns the kernel's number for a register. Every fourth register also has a legacy number,
  /// which is used because the kernel reports that one in listings.
  private static func registerNumber(_ index: Int) -> UInt32 {
    UInt32(index.isMultiple(of: 4) ? 1 + index / 4 : 8 + index)
  }

  private static func dataAttribute(_ type: UInt16, _ bytes: [UInt8]) -> NetlinkAttribute {
    .init(type, nesting: [.init(NetlinkAttribute.plainData, bytes: Bytes(bytes))])
  }

  /// Returns a number's bytes in little-endian order.
  static func bytes(of number: some FixedWidthInteger) -> [UInt8] {
    (0..<number.bitWidth / 8).map { UInt8(truncatingIfNeeded: number >> (8 * $0)) }
  }

  // MARK: - Loads

  enum PayloadBase: UInt32 {
    case network = 1
    case transport = 2
  }

  enum MetaKey: UInt32 {
    case inputName = 6
    case outputName = 7
    case transport = 16
    case inputKind = 26
  }

  enum ConntrackKey: UInt32 {
    case state = 0
    case status = 2
    case destinationPort = 12
    case ipv4Destination = 20
    case ipv6Destination = 22
  }

  static let randomGenerator: UInt32 = 1
  /// The kernel's `IPS_DST_NAT`.
  static let destinationNATStatus: UInt32 = 0x20

  static func loadConstant(_ value: [UInt8]) -> Self {
    Self("immediate", [1: first], [dataAttribute(2, value)])
  }

  static func loadPayload(_ header: PayloadBase, offset: UInt32, count: Int, into index: Int)
    -> Self
  {
    Self("payload", [1: registerNumber(index), 2: header.rawValue, 3: offset, 4: UInt32(count)])
  }

  static func loadMeta(_ key: MetaKey, into index: Int) -> Self {
    Self("meta", [1: registerNumber(index), 2: key.rawValue])
  }

  static var connectionState: Self { Self("ct", [1: first, 2: ConntrackKey.state.rawValue]) }

  static var connectionStatus: Self { Self("ct", [1: first, 2: ConntrackKey.status.rawValue]) }

  static func loadConntrackOriginal(_ key: ConntrackKey, into index: Int) -> Self {
    let direction: UInt8 = 0
    return Self("ct", [1: registerNumber(index), 2: key.rawValue], [.init(3, number: direction)])
  }

  static func randomNumber(below bound: UInt32, into index: Int) -> Self {
    let offset: UInt32 = 0
    return Self("numgen", [1: registerNumber(index), 2: bound, 3: randomGenerator, 4: offset])
  }

  enum AddressSide: UInt32 {
    case source = 1
    case destination = 2
  }

  static func loadAddressType(of side: AddressSide) -> Self {
    let addressType: UInt32 = 3
    return Self("fib", [1: first, 2: addressType, 3: side.rawValue])
  }

  static var loadReversePathExists: Self {
    let (outputInterface, byInputInterface, isPresent): (UInt32, UInt32, UInt32) = (1, 0x8, 0x20)
    let flags = AddressSide.source.rawValue | byInputInterface | isPresent
    return Self("fib", [1: first, 2: outputInterface, 3: flags])
  }

  // MARK: - Matches

  enum ComparisonOperator: UInt32 {
    case equal, unequal
    case atMost = 3
    case atLeast = 5
  }

  static func mask(_ mask: UInt32) -> Self { Self.mask(bytes(of: mask)) }

  static func mask(_ mask: [UInt8]) -> Self {
    let flippedBits = [UInt8](repeating: 0, count: mask.count)
    return Self(
      "bitwise", [1: first, 2: first, 3: UInt32(mask.count)],
      [dataAttribute(4, mask), dataAttribute(5, flippedBits)])
  }

  static func compare(_ relation: ComparisonOperator, _ value: some FixedWidthInteger) -> Self {
    compare(relation, bytes(of: value))
  }

  static func compare(_ relation: ComparisonOperator, _ value: [UInt8]) -> Self {
    Self("cmp", [1: first, 2: relation.rawValue], [dataAttribute(3, value)])
  }

  /// Looks up the key in the registers. For a map, the value replaces the key.
  static func lookUp(in set: NFTSet) -> Self {
    let notInverted: UInt32 = 0
    let target = set.value.isEmpty ? [] : [NetlinkAttribute(3, word: first)]
    return Self("lookup", [2: first, 5: notInverted], [.init(1, text: set.name)] + target)
  }

  /// Matches the packets that exceed a rate per second.
  static func rateExceeds(_ rate: UInt32, burst: UInt32) -> Self {
    let (seconds, packets, inverted): (UInt64, UInt32, UInt32) = (1, 0, 1)
    return Self(
      "limit", [3: burst, 4: packets, 5: inverted],
      [.init(1, number: UInt64(rate).byteSwapped), .init(2, number: seconds.byteSwapped)])
  }

  // MARK: - Actions

  enum DynamicSetOperation: UInt32 {
    case update = 1
    case delete = 2
  }

  enum Verdict: Int32 {
    case drop = 0
    case accept = 1
    case jump = -3
    case goto = -4
    case `return` = -5
  }

  /// The kernel's `NF_NAT_RANGE_` flags.
  private enum NATRangeFlag {
    static let address: UInt32 = 0x1
    static let port: UInt32 = 0x2
    static let randomPort: UInt32 = 0x10
  }

  /// Returns the instruction that updates or deletes a set element. For a map, the value is in the
  /// registers after the key. Each element gets its own copy of `match`.
  static func modifySet(
    _ set: NFTSet, _ operation: DynamicSetOperation, seconds: UInt32, _ family: IPFamily,
    evaluating match: Self? = nil
  ) -> Self {
    let milliseconds = UInt64(seconds) * 1000
    let value =
      set.value.isEmpty
      ? [] : [NetlinkAttribute(5, word: registerNumber(set.key.registerCount(family)))]
    let timeout = NetlinkAttribute(6, number: milliseconds.byteSwapped)
    let nested = match.map { [NetlinkAttribute(7, nesting: $0.attributes)] } ?? []
    return Self(
      "dynset", [3: operation.rawValue, 4: first],
      [.init(1, text: set.name), timeout] + value + nested)
  }

  /// Sets the packet's destination address and updates the checksums that cover it.
  static func setDestinationAddress(_ family: IPFamily) -> Self {
    let (offset, length) = (family.addressOffset(of: .destination), UInt32(family.addressBytes))
    // The header of IPv6 has no checksum of its own.
    let (internetChecksum, checksumOffset): (UInt32, UInt32) = family == .v4 ? (1, 10) : (0, 0)
    let updatesTransportChecksum: UInt32 = 1
    return Self(
      "payload",
      [
        2: PayloadBase.network.rawValue, 3: offset, 4: length, 5: first, 6: internetChecksum,
        7: checksumOffset, 8: updatesTransportChecksum,
      ])
  }

  /// Returns the DNAT instruction. It reads the port from the register after the address.
  static func destinationNAT(_ family: IPFamily) -> Self {
    let (destination, port) = (UInt32(1), registerNumber(family.addressBytes / 4))
    let flags = NATRangeFlag.address | NATRangeFlag.port
    return Self("nat", [1: destination, 2: UInt32(family.number), 3: first, 5: port, 7: flags])
  }

  static func destinationAddressNAT(_ family: IPFamily) -> Self {
    let destination: UInt32 = 1
    return Self(
      "nat", [1: destination, 2: UInt32(family.number), 3: first, 7: NATRangeFlag.address])
  }

  static func sourceNAT(_ family: IPFamily) -> Self {
    let source: UInt32 = 0
    let flags = NATRangeFlag.address | NATRangeFlag.randomPort
    return Self("nat", [1: source, 2: UInt32(family.number), 3: first, 7: flags])
  }

  static var masquerade: Self { Self("masq", [1: NATRangeFlag.randomPort]) }

  static var reset: Self {
    let withReset: UInt32 = 1
    return Self("reject", [1: withReset])
  }

  static func rejectPortUnreachable(_ family: IPFamily) -> Self {
    let (withICMP, code): (UInt32, UInt8) = (0, family == .v4 ? 3 : 4)
    return Self("reject", [1: withICMP], [.init(2, number: code)])
  }

  static func verdict(_ code: Verdict, chain: String? = nil) -> Self {
    let verdictRegister: UInt32 = 0
    var verdict = [NetlinkAttribute(1, word: code.rawValue)]
    if let chain { verdict.append(.init(2, text: chain)) }
    return Self(
      "immediate", [1: verdictRegister], [.init(2, nesting: [.init(2, nesting: verdict)])])
  }
}

extension IPFamily {
  /// Returns the byte offset of an address in the IP header.
  func addressOffset(of side: NFTExpression.AddressSide) -> UInt32 {
    let source: UInt32 = self == .v4 ? 12 : 8
    return side == .source ? source : source + UInt32(addressBytes)
  }
}
