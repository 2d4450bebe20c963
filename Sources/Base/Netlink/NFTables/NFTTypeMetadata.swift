import Base

/// The type metadata of a set, which the kernel stores as opaque user data for the `nft` program.
///
/// Without it, `nft list ruleset` cannot print the elements, and a saved ruleset cannot be
/// reloaded. The constants are from `nft`'s `datatype.h`, `expression.h` and `proto.h`.
enum NFTTypeMetadata {
  private enum DataType: UInt32 {
    case integer = 4
    case ipv4Address = 7
    case ipv6Address = 8
    case transport = 12
    case port = 13
    case interfaceName = 41
  }

  private enum ExpressionKind: UInt32 {
    case payload = 7
    case meta = 9
    case concatenation = 13
    case number = 23
  }

  /// The type of a concatenation has six bits for each of its fields.
  static func concatenatedType(of fields: [NFTField], _ family: IPFamily) -> UInt32 {
    fields.reduce(0) { $0 << 6 | dataType(of: $1, family).rawValue }
  }

  /// Returns the user data of a set. `nft` has no type name for a plain integer, so a set that
  /// contains one is declared with `typeof` expressions.
  static func userData(of set: NFTSet, _ family: IPFamily) -> Bytes {
    let (valueOrder, keyExpression, valueExpression): (UInt8, UInt8, UInt8) = (1, 3, 4)
    let bigEndian: UInt32 = 2
    guard (set.key + set.value).contains(where: { dataType(of: $0, family) == .integer }) else {
      return Bytes(encodeTLV(valueOrder, NFTExpression.bytes(of: bigEndian)))
    }
    let value =
      set.value.isEmpty ? [] : encodeTLV(valueExpression, encodeExpression(for: set.value, family))
    return Bytes(encodeTLV(keyExpression, encodeExpression(for: set.key, family)) + value)
  }

  private static func dataType(of field: NFTField, _ family: IPFamily) -> DataType {
    switch field {
    case .sourceAddress, .destinationAddress, .originalAddress:
      family == .v4 ? .ipv4Address : .ipv6Address
    case .transport: .transport
    case .destinationPort, .originalPort: .port
    case .randomNumber: .integer
    case .inputInterface, .outputInterface: .interfaceName
    }
  }

  private static func encodeExpression(for fields: [NFTField], _ family: IPFamily) -> [UInt8] {
    let transportHeader: UInt32 = 11
    let (ipHeader, source): (UInt32, UInt32) = family == .v4 ? (12, 11) : (13, 8)
    let parts = fields.map { field in
      let (kind, arguments): (ExpressionKind, [UInt32]) =
        switch field {
        case .sourceAddress: (.payload, [ipHeader, source])
        case .destinationAddress, .originalAddress: (.payload, [ipHeader, source + 1])
        case .destinationPort, .originalPort: (.payload, [transportHeader, 2])
        case .transport: (.meta, [NFTExpression.MetaKey.transport.rawValue])
        case .inputInterface: (.meta, [NFTExpression.MetaKey.inputName.rawValue])
        case .outputInterface: (.meta, [NFTExpression.MetaKey.outputName.rawValue])
        case .randomNumber(let bound): (.number, [NFTExpression.randomGenerator, bound, 0])
        }
      return encodeExpression(kind, arguments.map(NFTExpression.bytes))
    }
    return parts.count == 1 ? parts[0] : encodeExpression(.concatenation, parts)
  }

  private static func encodeExpression(_ kind: ExpressionKind, _ arguments: [[UInt8]]) -> [UInt8] {
    encodeIndexedTLVs([NFTExpression.bytes(of: kind.rawValue), encodeIndexedTLVs(arguments)])
  }

  private static func encodeIndexedTLVs(_ values: [[UInt8]]) -> [UInt8] {
    values.enumerated().flatMap { encodeTLV(UInt8($0), $1) }
  }

  private static func encodeTLV(_ type: UInt8, _ value: [UInt8]) -> [UInt8] {
    [type, UInt8(value.count)] + value
  }
}
