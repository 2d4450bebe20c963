import Base
import JSON
import Objects

/// Compares a new object with the zero value of its kind.
///
/// The result depends on the structure of the object, but on few of its values. The pods of a
/// workload and the revisions of a template usually have the same structure, so the process caches
/// the result for the spec. The metadata is compared each time, because its paths contain the UIDs
/// of the owners.
extension FieldComparison {
  private static let specCache = Guarded(FieldSetCache<FieldComparison>(totalKeyBytesMax: 64 << 10))

  init(creating object: JSONObject, of kind: Kind) {
    let walker = FieldWalker(mergeSchemas: .forKind(kind))
    let root = walker.mergeSchemas.mergeSchema(of: kind)
    let zero = walker.mergeSchemas.zeroObject(of: kind)
    // The index of a custom type does not identify it, because each definition has its own table.
    guard !kind.isCustom, case .fields(let type) = root, let spec = object["spec"],
      let shape = walker.mergeSchemas[type].mergeSchema(of: "spec")
    else {
      self = FieldComparison(from: zero, to: object, root, walker)
      return
    }
    var buffer = ByteBuffer(capacity: 1000)
    buffer.write(varint: UInt64(type))
    walker.writeStructure(of: spec, zero: zero["spec"], shape, into: &buffer)
    let key = buffer.take()
    let ofSpec: FieldComparison
    if let cached = Self.specCache.withLock({ $0.results[key] }) {
      ofSpec = cached
    } else {
      var (before, after) = (JSONObject(), JSONObject())
      before["spec"] = zero["spec"]
      after["spec"] = spec
      let result = FieldComparison(from: before, to: after, root, walker).withCachedText
      Self.specCache.withLock { $0.insert(result, for: key) }
      ofSpec = result
    }
    let rest = FieldComparison(from: zero.without("spec"), to: object.without("spec"), root, walker)
    self = rest.union(ofSpec)
  }
}

extension FieldWalker {
  /// Writes all that determines a value's comparison with its zero value: the names of members, the
  /// identities of list elements, and which values are null or zero.
  fileprivate func writeStructure(
    of value: JSONValue, zero: JSONValue?, _ shape: MergeSchema, into buffer: inout ByteBuffer
  ) {
    if let zero, zero == value { return buffer.write(UInt8(ascii: "0")) }
    switch childSchemas(shape, value) {
    case nil: buffer.write(UInt8(ascii: value.isNull ? "n" : "v"))
    case .members(let fields, let rest):
      let members = value.object?.members ?? []
      buffer.write(UInt8(ascii: "{"))
      buffer.write(varint: UInt64(members.count))
      for index in members.indices {
        members.withElement(at: index) { member in
          buffer.write(varint: UInt64(member.name.utf8.count))
          buffer.write(member.name)
          // A scalar is atomic in every schema, so it needs no lookup.
          let shape = member.value.isContainer ? fields?.mergeSchema(of: member.name) ?? rest : rest
          writeStructure(of: member.value, zero: zero?[member.name], shape, into: &buffer)
        }
      }
    case .elements(let keys, let shape):
      let elements = value.array ?? []
      buffer.write(UInt8(ascii: "["))
      buffer.write(varint: UInt64(elements.count))
      for element in elements {
        Self.writeIdentity(of: element, keys: keys, into: &buffer)
        // The zero value of a list has no elements.
        writeStructure(of: element, zero: Optional.none, shape, into: &buffer)
      }
    }
  }

  /// Writes the values from which `pathElement` identifies an element of a list.
  private static func writeIdentity(
    of element: JSONValue, keys: [MergeSchema.ListMapKey]?, into buffer: inout ByteBuffer
  ) {
    // Compact JSON contains no line breaks.
    guard let keys else {
      element.write(into: &buffer)
      return buffer.write(UInt8(ascii: "\n"))
    }
    buffer.write(UInt8(ascii: element.object == nil ? "v" : "{"))
    for key in keys {
      element[key.name]?.write(into: &buffer)
      buffer.write(UInt8(ascii: "\n"))
    }
  }
}
