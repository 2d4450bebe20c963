import Base

/// The fields of a protobuf message in the order in which they are written, with their types
/// resolved for `MessageTranscoder`.
final class MessageLayout: Sendable {
  final class Field: Sendable {
    let schema: FieldSchema
    let number: UInt32
    /// The field numbers of the enclosing messages that JSON inlines, outermost first.
    let parents: [UInt32]
    let repetition: Repetition
    /// The type of the value, or of each element of a list or map.
    let elementType: FieldType
    let element: ElementEncoding

    fileprivate init(_ schema: FieldSchema, number: UInt32, parents: [UInt32]) {
      (self.schema, self.number, self.parents) = (schema, number, parents)
      (repetition, elementType) =
        switch schema.type {
        case .list(let type): (schema.wireType == nil ? .list : .wrappedStrings, type)
        case .map(let type): (schema.wireType == nil ? .map : .wrappedStrings, type)
        default: (.single, schema.type)
        }
      element = ElementEncoding(elementType)
    }

    var isTime: Bool { if case .time = element { true } else { false } }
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
  let hasInlinedFields: Bool
  /// The position of `resourceVersion` in `fields`. Nil unless the type is ObjectMeta.
  let resourceVersionIndex: Int?
  /// The JSON names of all fields. They share one array, so that a search retains nothing.
  private let names: [UInt8]
  private let nameRanges: [Range<Int>]

  fileprivate init(_ type: TypeSchema) {
    let fields = Self.fields(of: MessageFieldTable(of: type), parents: [])
    var names: [UInt8] = []
    nameRanges = fields.map { field in
      let start = names.count
      names += field.schema.name.utf8
      return start..<names.count
    }
    (self.fields, self.names) = (fields, names)
    hasInlinedFields = fields.contains { !$0.parents.isEmpty }
    resourceVersionIndex =
      type.name == "meta.v1.ObjectMeta"
      ? fields.firstIndex { $0.schema.name == "resourceVersion" } : nil
  }

  private static func fields(of table: MessageFieldTable, parents: [UInt32]) -> [Field] {
    table.entries.flatMap { number, slot in
      switch slot {
      case .field(let field, _): [Field(field, number: number, parents: parents)]
      case .inlined(let inner): fields(of: inner, parents: parents + [number])
      }
    }
  }

  /// Returns the position in `fields` of the field whose JSON name is in this range of `text`.
  func index(ofFieldNamed name: Range<Int>, in text: [UInt8]) -> Int? {
    for index in 0..<nameRanges.count where nameRanges[index].count == name.count {
      let start = nameRanges[index].lowerBound
      var offset = 0
      while offset < name.count, names[start + offset] == text[name.lowerBound + offset] {
        offset += 1
      }
      if offset == name.count { return index }
    }
    return nil
  }
}

extension TypeSchema {
  var messageLayout: MessageLayout { cachedMessageLayout.value { MessageLayout(self) } }
}
