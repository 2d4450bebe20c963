import Base

/// The fields of a protobuf message in the order in which they are written, with their types
/// resolved for `MessageTranscoder`.
final class MessageLayout: Sendable {
  final class Field: Sendable {
    let schema: FieldSchema
    let name: Bytes
    let number: UInt32
    /// The field numbers of the enclosing messages that JSON inlines, outermost first.
    let parents: [UInt32]
    let repetition: Repetition
    /// The type of the value, or of each element of a list or map.
    let elementType: FieldType
    let element: ElementEncoding

    fileprivate init(_ schema: FieldSchema, number: UInt32, parents: [UInt32]) {
      (self.schema, self.name) = (schema, Bytes(schema.name))
      (self.number, self.parents) = (number, parents)
      (repetition, elementType) =
        switch schema.type {
        case .list(let type): (schema.wireType == nil ? .list : .wrappedStrings, type)
        case .map(let type): (schema.wireType == nil ? .map : .wrappedStrings, type)
        default: (.single, schema.type)
        }
      element = ElementEncoding(elementType)
    }
  }

  enum Repetition {
    case single, list, map
    /// A list of strings in a message of its own, or a map of such lists.
    case wrappedStrings
  }

  enum ElementEncoding {
    case string, integer, boolean, quantity, time, embeddedJSON
    case message(TypeSchema)
    /// A type that only `MessageEncoder` writes.
    case other

    fileprivate init(_ type: FieldType) {
      switch type {
      case .string: self = .string
      case .int32, .int64: self = .integer
      case .boolean: self = .boolean
      case .object(let name):
        let type = Schema.kubernetes.type(name)
        switch (type, type?.jsonForm) {
        case (let type?, .fields): self = .message(type)
        case (_, .quantity): self = .quantity
        case (_, .time): self = .time
        case (_, .any), (_, .anyObject): self = .embeddedJSON
        default: self = .other
        }
      case .bytes, .double, .any, .list, .map: self = .other
      }
    }
  }

  let fields: [Field]
  private let nameHashes: [Int]

  fileprivate init(_ type: TypeSchema) {
    fields = Self.fields(of: MessageFieldTable(of: type), parents: [])
    nameHashes = fields.map { Self.hash(of: $0.name) }
  }

  private static func fields(of table: MessageFieldTable, parents: [UInt32]) -> [Field] {
    table.slots.sorted { $0.key < $1.key }.flatMap { number, slot in
      switch slot {
      case .field(let field): [Field(field, number: number, parents: parents)]
      case .inlined(let inner): fields(of: inner, parents: parents + [number])
      }
    }
  }

  /// Returns the position in `fields` of the field with this JSON name.
  func index(ofField name: Bytes) -> Int? {
    let hash = Self.hash(of: name)
    for index in 0..<nameHashes.count where nameHashes[index] == hash {
      if fields[index].name == name { return index }
    }
    return nil
  }

  private static func hash(of name: Bytes) -> Int {
    name.isEmpty ? 0 : name.count << 16 | Int(name[0]) << 8 | Int(name[name.count - 1])
  }
}

extension TypeSchema {
  var messageLayout: MessageLayout { cachedMessageLayout.value { MessageLayout(self) } }
}
