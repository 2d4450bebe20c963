import IP

extension NFTStatement {
  /// The instructions that the statement compiles to.
  ///
  /// They are the very ones that `nft` makes of the same statement. So `nft` can print them, and a
  /// ruleset that it has saved and loaded again does not count as changed.
  var expressions: [NFTExpression] {
    switch self {
    case .within(let field, let range): field.comparison(.equal, range)
    case .outside(let field, let range): field.comparison(.unequal, range)
    case .transport(let transport):
      [NFTField.transport.load(), .compare(.equal, transport.rawValue)]
    case .destinationPort(let port):
      [NFTField.destinationPort.load(), .compare(.equal, port.byteSwapped)]
    case .destinationPorts(let ports):
      [
        NFTField.destinationPort.load(), .compare(.atLeast, ports.lowerBound.byteSwapped),
        .compare(.atMost, ports.upperBound.byteSwapped),
      ]
    case .connection(let state):
      [.connectionState, .mask(state.rawValue), .compare(.unequal, UInt32(0))]
    case .destinationIsLocal: [.routeKind(of: .destination), .isLocalRoute]
    case .sourceIsLocal: [.routeKind(of: .source), .isLocalRoute]
    case .found(let key, let set): key.loads + [.lookUp(in: set)]
    case .learn(let key, let value, let set, let seconds):
      (key + value).loads + [.change(set, .update, seconds: seconds)]
    case .forget(let key, let set):
      // The kernel demands a value for a map, although it does not look at it.
      (key + set.value).loads + [.change(set, .delete, seconds: 0)]
    case .rewriteDestination(let key, let map): key.loads + [.lookUp(in: map), .storeDestination]
    case .restoreDestination: [NFTField.originalAddress.load(), .storeDestination]
    case .translateDestination(let key, let map): key.loads + [.lookUp(in: map), .destinationNAT]
    case .keepDestination: [NFTField.destinationAddress.load(), .destinationAddressNAT]
    case .translateSource(let address): [.constant(address.bits.byteSwapped), .sourceNAT]
    case .masquerade: [.masquerade]
    case .reset: [.reset]
    case .reject: [.portUnreachable]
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
  fileprivate func load(into index: Int = 0, addressBytes: Int = 4) -> NFTExpression {
    switch self {
    case .sourceAddress: .payload(.network, offset: 12, count: addressBytes, into: index)
    case .destinationAddress: .payload(.network, offset: 16, count: addressBytes, into: index)
    case .transport: .meta(.transport, into: index)
    case .destinationPort: .payload(.transport, offset: 2, count: 2, into: index)
    case .originalAddress: .original(.destinationAddress, into: index)
    case .originalPort: .original(.destinationPort, into: index)
    case .draw(let bound): .draw(below: bound, into: index)
    }
  }

  /// A prefix of whole bytes needs no mask: only these bytes are compared.
  fileprivate func comparison(
    _ relation: NFTExpression.Relation, _ range: IPv4Range
  ) -> [NFTExpression] {
    let first = range.first.bits.byteSwapped
    let (bytes, oddBits) = Int(range.prefixLength).quotientAndRemainder(dividingBy: 8)
    if bytes > 0, oddBits == 0 {
      return [load(addressBytes: bytes), .compare(relation, first, bytesMax: bytes)]
    }
    let mask = ~(UInt32.max >> range.prefixLength)
    return [load(), .mask(mask.byteSwapped), .compare(relation, first)]
  }
}

extension [NFTField] {
  fileprivate var loads: [NFTExpression] { enumerated().map { $1.load(into: $0) } }
}
