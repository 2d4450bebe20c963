public import JSON
public import CEL
import Objects

/// One entry of a definition's `spec.versions`.
public final class CRDVersion: Sendable {
  public let name: String
  public let isServed: Bool
  public let isStored: Bool
  public let isDeprecated: Bool
  public let deprecationWarning: String?
  /// Whether the status is written only through its own subresource.
  public let hasStatus: Bool
  public let scale: ScaleSubresourcePaths?
  /// The fields that field selectors may use, such as `spec.color`.
  public let selectableFields: [String]
  public let columns: [JSONValue]
  private let readSchema: @Sendable () -> JSONObject
  private let structural: LazilyComputed<StructuralSchema>
  /// A cache for values derived from this version, such as its `MergeSchemaTable`.
  public let derivedValues = DerivedValueCache()

  init(_ json: JSONValue, at index: Int, of definition: StoredObject) {
    name = json["name"]?.string ?? ""
    isServed = json["served"]?.bool == true
    isStored = json["storage"]?.bool == true
    isDeprecated = json["deprecated"]?.bool == true
    deprecationWarning = json["deprecationWarning"]?.string
    hasStatus = json["subresources"]?["status"]?.object != nil
    scale = json["subresources"]?["scale"]?.object.map(ScaleSubresourcePaths.init)
    selectableFields = (json["selectableFields"]?.array ?? []).compactMap {
      $0["jsonPath"]?.string.map { String($0.dropFirst()) }
    }
    columns = json["additionalPrinterColumns"]?.array ?? []
    let read: @Sendable () -> JSONObject = {
      let version = definition.json["spec"]?["versions"]?.array?[index]
      return version?["schema"]?["openAPIV3Schema"]?.object ?? JSONObject()
    }
    readSchema = read
    structural = LazilyComputed { StructuralSchema(read()) }
  }

  /// `openAPIV3Schema`, parsed on each access from the definition's text, which may be a megabyte
  /// long.
  public var schemaJSON: JSONObject { readSchema() }

  public var schema: StructuralSchema { structural.value }

  /// The type of the version's objects in CEL expressions.
  public var expressionType: CEL.CELType {
    guard case .object(let name, var fields)? = RuleTypeInfo(schemaJSON, isRoot: true)?.type else {
      return .dyn
    }
    fields["metadata"] = .dyn
    return .object(name: name, fields: fields)
  }

  /// Removes the fields that the schema does not declare. An object with invalid metadata is
  /// unchanged.
  func pruned(_ object: JSONObject) -> JSONObject {
    (try? schema.pruned(object).object) ?? object
  }

  public func normalized(_ object: JSONObject) -> JSONObject { schema.defaulted(pruned(object)) }
}
