import Base

extension NFTStatement {
  /// Compiles the statement to instructions, for a table of one family.
  ///
  /// The instructions are identical to those that `nft` generates. `nft` can therefore print them,
  /// and a ruleset that it has saved and reloaded does not count as changed.
  func expressions(_ family: IPFamily) -> [NFTExpression] {
    switch self {
    case .within(let field, let range): field.comparison(.equal, range)
    case .outside(let field, let range): field.comparison(.unequal, range)
    case .transport(let transport):
      [NFTField.transport.load(family), .compare(.equal, transport.rawValue)]
    case .icmpType(let type):
      [
        NFTField.transport.load(family), .compare(.equal, UInt8(family == .v4 ? 1 : 58)),
        .payload(.transport, offset: 0, count: 1, into: 0), .compare(.equal, type),
      ]
    case .destinationPort(let port):
      [NFTField.destinationPort.load(family), .compare(.equal, port.byteSwapped)]
    case .destinationPorts(let ports):
      [
        NFTField.destinationPort.load(family), .compare(.atLeast, ports.lowerBound.byteSwapped),
        .compare(.atMost, ports.upperBound.byteSwapped),
      ]
    case .connection(let state):
      [.connectionState, .mask(state.rawValue), .compare(.unequal, UInt32(0))]
    case .destinationIsLocal: [.routeKind(of: .destination), .isLocalRoute]
    case .sourceIsLocal: [.routeKind(of: .source), .isLocalRoute]
    case .isMember(let key, let set): key.loads(family) + [.lookUp(in: set)]
    case .updateElement(let key, let value, let set, let seconds):
      (key + value).loads(family) + [.change(set, .update, seconds: seconds, family)]
    case .exceeds(let key, let rate, let burst, let set):
      key.loads(family) + [
        .change(set, .update, seconds: 60, family, evaluating: .rateExceeds(rate, burst: burst))
      ]
    case .deleteElement(let key, let set):
      // The kernel requires a value for a map, although it ignores the value.
      (key + set.value).loads(family) + [.change(set, .delete, seconds: 0, family)]
    case .rewriteDestination(let key, let map):
      key.loads(family) + [.lookUp(in: map), .storeDestination(family)]
    case .restoreDestination: [NFTField.originalAddress.load(family), .storeDestination(family)]
    case .translateDestination(let key, let map):
      key.loads(family) + [.lookUp(in: map), .destinationNAT(family)]
    case .keepDestination:
      [NFTField.destinationAddress.load(family), .destinationAddressNAT(family)]
    case .translateSource(let address): [.constant(address.octets), .sourceNAT(family)]
    case .masquerade: [.masquerade]
    case .reset: [.reset]
    case .reject: [.portUnreachable(family)]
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
}

extension NFTField {
  fileprivate func load(_ family: IPFamily, into index: Int = 0, prefixBytes: Int? = nil)
    -> NFTExpression
  {
    func address(_ side: NFTExpression.Side) -> NFTExpression {
      let count = prefixBytes ?? family.addressBytes
      return .payload(.network, offset: family.offset(of: side), count: count, into: index)
    }
    return switch self {
    case .sourceAddress: address(.source)
    case .destinationAddress: address(.destination)
    case .transport: .meta(.transport, into: index)
    case .destinationPort: .payload(.transport, offset: 2, count: 2, into: index)
    case .originalAddress:
      .original(family == .v4 ? .ipv4Destination : .ipv6Destination, into: index)
    case .originalPort: .original(.destinationPort, into: index)
    case .randomNumber(let bound): .randomNumber(below: bound, into: index)
    }
  }

  /// A prefix of whole bytes needs no mask: only these bytes are compared.
  fileprivate func comparison(_ relation: NFTExpression.Relation, _ range: IPRange)
    -> [NFTExpression]
  {
    let first = range.first.octets
    let (bytes, remainingBits) = Int(range.prefixLength).quotientAndRemainder(dividingBy: 8)
    if bytes > 0, remainingBits == 0 {
      return [load(range.family, prefixBytes: bytes), .compare(relation, Array(first[..<bytes]))]
    }
    return [load(range.family), .mask(range.mask.octets), .compare(relation, first)]
  }
}

extension [NFTField] {
  fileprivate func loads(_ family: IPFamily) -> [NFTExpression] {
    enumerated().map { $1.load(family, into: self[..<$0].words(family)) }
  }
}

extension Sequence<NFTField> {
  /// Counts the registers that the fields fill.
  func words(_ family: IPFamily) -> Int {
    reduce(0) { count, field in
      switch field {
      case .sourceAddress, .destinationAddress, .originalAddress: count + family.addressBytes / 4
      case .transport, .destinationPort, .originalPort, .randomNumber: count + 1
      }
    }
  }
}
