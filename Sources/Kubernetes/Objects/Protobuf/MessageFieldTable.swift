import Base

/// Maps the field numbers of a message to their schemas.
struct MessageFieldTable: Sendable {
  indirect enum FieldEntry: Sendable {
    case field(FieldSchema)
    /// A nested message whose fields appear directly in the parent's JSON object.
    case inlined(MessageFieldTable)
  }

  private(set) var slots: [UInt32: FieldEntry] = [:]

  init() {}

  init(of type: TypeSchema) {
    for field in type.fields {
      switch field.protobufLocation {
      case .number(let number): slots[UInt32(number)] = .field(field)
      case .nested(let numbers): add(field, at: numbers[...])
      case .envelope, .none: break
      }
    }
  }

  private mutating func add(_ field: FieldSchema, at numbers: ArraySlice<Int>) {
    guard let first = numbers.first.map(UInt32.init) else { return }
    if numbers.count == 1 {
      slots[first] = .field(field)
      return
    }
    var inner = MessageFieldTable()
    if case .inlined(let table)? = slots[first] { inner = table }
    inner.add(field, at: numbers.dropFirst())
    slots[first] = .inlined(inner)
  }
}

extension TypeSchema {
  var fieldTable: MessageFieldTable { cachedFieldTable.value { MessageFieldTable(of: self) } }
}
