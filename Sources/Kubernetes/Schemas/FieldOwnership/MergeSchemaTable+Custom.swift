import JSON

/// Builds a custom kind's merge schemas from its structural schema (kube-openapi schemaconv).
extension MergeSchemaTable {
  init(customSchema schema: JSONObject) {
    self = .kubernetes
    root = objectMergeSchema(of: .object(schema), isResource: true, isAtomic: false)
  }

  /// Converts a schema recursively. The JSON parser's depth limit bounds the recursion.
  private mutating func mergeSchema(ofCustom schema: JSONValue?) -> MergeSchema {
    guard let schema, schema.object != nil else { return .unknown }
    if schema["x-kubernetes-int-or-string"] == true { return .leaf(.scalar) }
    switch schema["type"]?.string {
    case "string": return .leaf(.string)
    case "integer", "number": return .leaf(.number)
    case "boolean": return .leaf(.boolean)
    case "array": return listMergeSchema(schema)
    case "object":
      let isAtomic = schema["x-kubernetes-map-type"] == "atomic"
      guard let values = schema["additionalProperties"], values != false else {
        let isResource = schema["x-kubernetes-embedded-resource"] == true
        return objectMergeSchema(of: schema, isResource: isResource, isAtomic: isAtomic)
      }
      let element = mergeSchema(ofCustom: values)
      return isAtomic ? .leaf(.atomicMap(of: element)) : .map(of: element)
    default: return .unknown
    }
  }

  private mutating func listMergeSchema(_ schema: JSONValue) -> MergeSchema {
    let items = schema["items"]
    let element = mergeSchema(ofCustom: items)
    switch schema["x-kubernetes-list-type"]?.string {
    // A set of objects or lists is atomic.
    case "set" where items?["type"] != "object" && items?["type"] != "array": return .set
    case "map":
      let keys = (schema["x-kubernetes-list-map-keys"]?.array ?? []).compactMap(\.string).map {
        MergeSchema.ListMapKey(name: $0, defaultValue: items?["properties"]?[$0]?["default"])
      }
      return .list(keys: keys, of: element)
    default: return .leaf(.atomicList(of: element))
    }
  }

  private mutating func objectMergeSchema(
    of schema: JSONValue, isResource: Bool, isAtomic: Bool
  ) -> MergeSchema {
    var fields: [(name: String, shape: MergeSchema)] = []
    if isResource {
      fields = [("apiVersion", .leaf(.string)), ("kind", .leaf(.string)), ("metadata", metadata)]
    }
    let implied = fields.map(\.name)
    for member in schema["properties"]?.object?.members ?? [] where !implied.contains(member.name) {
      fields.append((member.name, mergeSchema(ofCustom: member.value)))
    }
    let preservesUnknownFields = schema["x-kubernetes-preserve-unknown-fields"] == true
    let index = addCustomType(
      StructFields(fields, zero: [], preservesUnknownFields: preservesUnknownFields))
    return isAtomic ? .leaf(.atomicObject(index)) : .fields(index)
  }
}
