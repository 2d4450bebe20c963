import JSON

/// Builds a custom kind's shapes from its structural schema (kube-openapi schemaconv).
extension MergeShapes {
  init(customSchema schema: JSONObject) {
    self = .kubernetes
    root = objectShape(of: .object(schema), isResource: true, isAtomic: false)
  }

  /// Converts a schema recursively. The JSON parser's depth limit bounds the recursion.
  private mutating func shape(ofCustom schema: JSONValue?) -> MergeShape {
    guard let schema, schema.object != nil else { return .unknown }
    if schema["x-kubernetes-int-or-string"] == true { return .leaf(.scalar) }
    switch schema["type"]?.string {
    case "string": return .leaf(.string)
    case "integer", "number": return .leaf(.number)
    case "boolean": return .leaf(.boolean)
    case "array": return listShape(schema)
    case "object":
      let isAtomic = schema["x-kubernetes-map-type"] == "atomic"
      guard let values = schema["additionalProperties"], values != false else {
        let isResource = schema["x-kubernetes-embedded-resource"] == true
        return objectShape(of: schema, isResource: isResource, isAtomic: isAtomic)
      }
      let element = shape(ofCustom: values)
      return isAtomic ? .leaf(.atomicMap(of: element)) : .map(of: element)
    default: return .unknown
    }
  }

  private mutating func listShape(_ schema: JSONValue) -> MergeShape {
    let items = schema["items"]
    let element = shape(ofCustom: items)
    switch schema["x-kubernetes-list-type"]?.string {
    // A set of objects or lists is atomic.
    case "set" where items?["type"] != "object" && items?["type"] != "array": return .set
    case "map":
      let keys = (schema["x-kubernetes-list-map-keys"]?.array ?? []).compactMap(\.string).map {
        MergeShape.ListMapKey(name: $0, defaultValue: items?["properties"]?[$0]?["default"])
      }
      return .list(keys: keys, of: element)
    default: return .leaf(.atomicList(of: element))
    }
  }

  private mutating func objectShape(
    of schema: JSONValue, isResource: Bool, isAtomic: Bool
  ) -> MergeShape {
    var fields: [(name: String, shape: MergeShape)] = []
    if isResource {
      fields = [("apiVersion", .leaf(.string)), ("kind", .leaf(.string)), ("metadata", metadata)]
    }
    let implied = fields.map(\.name)
    for member in schema["properties"]?.object?.members ?? [] where !implied.contains(member.name) {
      fields.append((member.name, shape(ofCustom: member.value)))
    }
    let preservesUnknownFields = schema["x-kubernetes-preserve-unknown-fields"] == true
    let index = addCustomType(
      StructFields(fields, zero: [], preservesUnknownFields: preservesUnknownFields))
    return isAtomic ? .leaf(.atomicObject(index)) : .fields(index)
  }
}
