import Base

extension NFTStatement {
  /// Compiles the statement to instructions, for a table of one family.
  ///
  /// The instructions are identical to those that `nft` generates. `nft` can therefore print them,
  /// and a ruleset that it has saved and reloaded does not count as changed.
  func expressions(_ family: IPFamily) -> [NFTExpression] {
    switch self {
    case .within(let field, let range): field.comparisonExpressions(.equal, range)
    case .outside(let field, let range): field.comparisonExpressions(.unequal, range)
    case .transport(let transport):
      [NFTField.transport.loadExpression(family), .compare(.equal, transport.rawValue)]
    case .icmpType(let type):
      [
        NFTField.transport.loadExpression(family), .compare(.equal, UInt8(family == .v4 ? 1 : 58)),
        .loadPayload(.transport, offset: 0, count: 1, into: 0), .compare(.equal, type),
      ]
    case .destinationPort(let port):
      [NFTField.destinationPort.loadExpression(family), .compare(.equal, port.byteSwapped)]
    case .destinationPorts(let ports):
      [
        NFTField.destinationPort.loadExpression(family),
        .compare(.atLeast, ports.lowerBound.byteSwapped),
        .compare(.atMost, ports.upperBound.byteSwapped),
      ]
    case .connection(let state):
      [.connectionState, .mask(state.rawValue), .compare(.unequal, UInt32(0))]
    case .destinationIsLocal: [.loadAddressType(of: .destination), .isLocalRoute]
    case .sourceIsLocal: [.loadAddressType(of: .source), .isLocalRoute]
    case .hasReversePath: [.loadReversePathExists, .compare(.equal, UInt32(1))]
    case .destinationIsTranslated:
      [.connectionStatus, .mask(NFTExpression.destinationNATStatus), .compare(.unequal, UInt32(0))]
    case .inputInterface(let name): [.loadMeta(.inputName, into: 0), .matchesName(name)]
    case .inputIsBridge: [.loadMeta(.inputKind, into: 0), .matchesName("bridge")]
    case .vxlanIdentifier(let identifier):
      [
        .loadPayload(.transport, offset: 12, count: 3, into: 0),
        .compare(.equal, Array(NFTExpression.bytes(of: identifier.byteSwapped).dropFirst())),
      ]
    case .isIPInIP: [NFTField.transport.loadExpression(family), .compare(.equal, UInt8(4))]
    case .isMember(let key, let set): key.loadExpressions(family) + [.lookUp(in: set)]
    case .updateElement(let key, let value, let set, let seconds):
      (key + value).loadExpressions(family) + [.modifySet(set, .update, seconds: seconds, family)]
    case .exceeds(let key, let rate, let burst, let set):
      key.loadExpressions(family) + [
        .modifySet(set, .update, seconds: 60, family, evaluating: .rateExceeds(rate, burst: burst))
      ]
    case .deleteElement(let key, let set):
      // The kernel requires a value for a map, although it ignores the value.
      (key + set.value).loadExpressions(family) + [.modifySet(set, .delete, seconds: 0, family)]
    case .rewriteDestination(let key, let map):
      key.loadExpressions(family) + [.lookUp(in: map), .setDestinationAddress(family)]
    case .restoreDestination:
      [NFTField.originalAddress.loadExpression(family), .setDestinationAddress(family)]
    case .translateDestination(let key, let map):
      key.loadExpressions(family) + [.lookUp(in: map), .destinationNAT(family)]
    case .keepDestination:
      [NFTField.destinationAddress.loadExpression(family), .destinationAddressNAT(family)]
    case .translateSource(let address): [.loadConstant(address.octets), .sourceNAT(family)]
    case .masquerade: [.masquerade]
    case .reset: [.reset]
    case .reject: [.rejectPortUnreachable(family)]
    case .accept: [.verdict(.accept)]
    case .drop: [.verdict(.drop)]
    case .jump(let chain): [.verdict(.jump, chain: chain)]
    case .goto(let chain): [.verdict(.goto, chain: chain)]
    case .return: [.verdict(.return)]
    }
  }
}

extension NFTExpression {
  fileprivate static var isLocalRoute: Self {
    .compare(.equal, UInt32(NetworkRoute.Kind.local.rawValue))
  }

  /// A complete name is padded to the kernel's `IFNAMSIZ`, and a prefix is not.
  fileprivate static func matchesName(_ name: String) -> Self {
    let bytes = Array(name.utf8)
    if bytes.last == UInt8(ascii: "*") { return .compare(.equal, Array(bytes.dropLast())) }
    return .compare(.equal, Array((bytes + [UInt8](repeating: 0, count: 16)).prefix(16)))
  }
}

extension NFTField {
  fileprivate func loadExpression(_ family: IPFamily, into index: Int = 0, prefixBytes: Int? = nil)
    -> NFTExpression
  {
    func loadAddress(_ side: NFTExpression.AddressSide) -> NFTExpression {
      let count = prefixBytes ?? family.addressBytes
      return .loadPayload(
        .network, offset: family.addressOffset(of: side), count: count, into: index)
    }
    return switch self {
    case .sourceAddress: loadAddress(.source)
    case .destinationAddress: loadAddress(.destination)
    case .transport: .loadMeta(.transport, into: index)
    case .destinationPort: .loadPayload(.transport, offset: 2, count: 2, into: index)
    case .originalAddress:
      .loadConntrackOriginal(family == .v4 ? .ipv4Destination : .ipv6Destination, into: index)
    case .originalPort: .loadConntrackOriginal(.destinationPort, into: index)
    case .randomNumber(let bound): .randomNumber(below: bound, into: index)
    case .inputInterface: .loadMeta(.inputName, into: index)
    case .outputInterface: .loadMeta(.outputName, into: index)
    }
  }

  /// A prefix of whole bytes needs no mask: only these bytes are compared.
  fileprivate func comparisonExpressions(
    _ relation: NFTExpression.ComparisonOperator, _ range: IPRange
  ) -> [NFTExpression] {
    let first = range.first.octets
    let (bytes, remainingBits) = Int(range.prefixLength).quotientAndRemainder(dividingBy: 8)
    if bytes > 0, remainingBits == 0 {
      return [
        loadExpression(range.family, prefixBytes: bytes),
        .compare(relation, Array(first[..<bytes])),
      ]
    }
    return [loadExpression(range.family), .mask(range.mask.octets), .compare(relation, first)]
  }
}

extension [NFTField] {
  fileprivate func loadExpressions(_ family: IPFamily) -> [NFTExpression] {
    enumerated().map { $1.loadExpression(family, into: self[..<$0].registerCount(family)) }
  }
}

extension Sequence<NFTField> {
  func registerCount(_ family: IPFamily) -> Int {
    reduce(0) { count, field in
      switch field {
      case .sourceAddress, .destinationAddress, .originalAddress: count + family.addressBytes / 4
      case .transport, .destinationPort, .originalPort, .randomNumber: count + 1
      case .inputInterface, .outputInterface: count + 4
      }
    }
  }
}
