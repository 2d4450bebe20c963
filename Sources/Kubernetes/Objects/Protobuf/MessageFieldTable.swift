import Base

/// Maps the field numbers of a message to their schemas.
struct MessageFieldTable: Sendable {
  indirect enum FieldEntry: Sendable {
    /// A field, and its index in `TypeSchema.fields`.
    case field(FieldSchema, index: Int)
    /// A nested message whose fields appear directly in the parent's JSON object.
    case inlined(MessageFieldTable)
  }

  /// The entries by field number. The numbers of the built-in types are small.
  private var slots: [FieldEntry?] = []

  init() {}

  init(of type: TypeSchema) {
    for (index, field) in type.fields.enumerated() {
      switch field.protobufLocation {
      case .number(let number): add(.field(field, index: index), at: [number])
      case .nested(let numbers): add(.field(field, index: index), at: numbers[...])
      case .envelope, .none: break
      }
    }
  }

  subscript(number: UInt32) -> FieldEntry? { number < slots.count ? slots[Int(number)] : nil }

  /// The entries in field number order.
  var entries: [(number: UInt32, entry: FieldEntry)] {
    slots.enumerated().compactMap { number, entry in entry.map { (UInt32(number), $0) } }
  }

  private mutating func add(_ entry: FieldEntry, at numbers: ArraySlice<Int>) {
    guard let first = numbers.first else { return }
    while slots.count <= first { slots.append(nil) }
    if numbers.count == 1 {
      slots[first] = entry
      return
    }
    var inner = MessageFieldTable()
    if case .inlined(let table)? = slots[first] { inner = table }
    inner.add(entry, at: numbers.dropFirst())
    slots[first] = .inlined(inner)
  }
}

extension TypeSchema {
  var fieldTable: MessageFieldTable { cachedFieldTable.value { MessageFieldTable(of: self) } }
}
