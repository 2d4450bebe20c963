import Base
public import JSON
public import Objects

/// Merges a partial object as server-side apply does, but without field managers.
public enum ApplyConfiguration {
  /// The error for a configuration that would replace an atomic list, map or struct, and so lose
  /// the parts that it does not specify.
  public struct AtomicFieldError: Error {
    public let path: String
  }

  public static func merge(_ configuration: JSONObject, into object: JSONObject, of kind: Kind)
    throws(AtomicFieldError) -> JSONObject
  {
    let walker = FieldWalker(mergeSchemas: .forKind(kind))
    let shape = walker.mergeSchemas.mergeSchema(of: kind)
    try rejectAtomicFields(.object(configuration), shape, at: "", walker)
    return walker.merged(configuration, into: object, shape)
  }

  private static func rejectAtomicFields(
    _ value: JSONValue, _ shape: MergeSchema, at path: String, _ walker: FieldWalker
  ) throws(AtomicFieldError) {
    switch (walker.childSchemas(shape, value), value) {
    case (.members(let fields, let rest), .object(let object)):
      for member in object.members {
        let shape = fields?.mergeSchema(of: member.name) ?? rest
        try rejectAtomicFields(member.value, shape, at: "\(path).\(member.name)", walker)
      }
    case (.elements(_, let element), .array(let values)):
      for (index, value) in values.enumerated() {
        try rejectAtomicFields(value, element, at: "\(path)[\(index)]", walker)
      }
    case (_, .object), (_, .array): if case .leaf = shape { throw AtomicFieldError(path: path) }
    case (_, .null), (_, .bool), (_, .number), (_, .string): break
    }
  }
}
