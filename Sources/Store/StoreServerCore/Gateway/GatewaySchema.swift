import Base
import EtcdAPI

/// The fields of etcd's messages and the values of its enums, as the JSON gateway needs them.
///
/// Messages and enums are identified by their index. `EtcdAPI/schema/generate.py` writes the rows.
final class GatewaySchema: Sendable {
  enum ProtobufFieldType: Equatable {
    case int64, uint64, uint32, bool, bytes, string
    case enumeration(UInt8)
    case message(UInt8)
  }

  enum FieldLabel {
    case single, repeated
    /// A member of the message's only oneof. It is present even if its value is zero.
    case oneof
  }

  struct Field {
    /// The name in the `.proto` file, which responses use.
    let name: Bytes
    /// The name in lowerCamelCase, which requests may also use.
    let camelName: Bytes
    let number: UInt32
    let kind: ProtobufFieldType
    let label: FieldLabel
  }

  typealias MethodRow = (method: MethodPath, request: UInt8, response: UInt8)
  typealias FieldRow = (
    message: Int, name: StaticString, number: UInt32, kind: ProtobufFieldType, label: FieldLabel
  )
  typealias EnumRow = (enumeration: Int, name: StaticString, number: Int32)

  static let etcd = GatewaySchema()

  let messages: [[Field]]
  let enums: [[(name: Bytes, number: Int32)]]

  private init() {
    var messages = [[Field]](repeating: [], count: Self.messageCount)
    for row in Self.fieldRows {
      let name = Bytes(row.name)
      messages[row.message].append(
        Field(
          name: name, camelName: Self.camelCase(name), number: row.number, kind: row.kind,
          label: row.label))
    }
    var enums = [[(name: Bytes, number: Int32)]](repeating: [], count: Self.enumCount)
    for row in Self.enumRows { enums[row.enumeration].append((Bytes(row.name), row.number)) }
    (self.messages, self.enums) = (messages, enums)
  }

  private static func camelCase(_ name: Bytes) -> Bytes {
    var camel: [UInt8] = []
    for offset in 0..<name.count where name[offset] != UInt8(ascii: "_") {
      let startsWord = offset > 0 && name[offset - 1] == UInt8(ascii: "_")
      camel.append(startsWord ? name[offset] & ~0x20 : name[offset])
    }
    return Bytes(camel)
  }
}
