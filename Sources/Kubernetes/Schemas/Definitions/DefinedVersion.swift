public import JSON
public import CEL
import Objects

/// One entry of a definition's `spec.versions`.
public final class DefinedVersion: Sendable {
  public let name: String
  public let isServed: Bool
  public let isStored: Bool
  public let isDeprecated: Bool
  /// The definition's author may word the warning for a deprecated version.
  public let deprecationWarning: String?
  /// The status is written through its own subresource, and only there.
  public let hasStatus: Bool
  public let scale: ScalePaths?
  /// Field selectors may name these, such as `spec.color`.
  public let selectableFields: [String]
  /// These are its `additionalPrinterColumns`.
  public let columns: [JSONValue]
  private let readSchema: @Sendable () -> JSONObject
  private let structural: Deferred<StructuralSchema>
  /// Other targets keep here what they make of this version, such as its merge shapes.
  public let derivedValues = DerivedValueCache()

  init(_ json: JSONValue, at index: Int, of definition: StoredObject) {
    name = json["name"]?.string ?? ""
    isServed = json["served"]?.bool == true
    isStored = json["storage"]?.bool == true
    isDeprecated = json["deprecated"]?.bool == true
    deprecationWarning = json["deprecationWarning"]?.string
    hasStatus = json["subresources"]?["status"]?.object != nil
    scale = json["subresources"]?["scale"]?.object.map(ScalePaths.init)
    selectableFields = (json["selectableFields"]?.array ?? []).compactMap {
      $0["jsonPath"]?.string.map { String($0.dropFirst()) }
    }
    columns = json["additionalPrinterColumns"]?.array ?? []
    let read: @Sendable () -> JSONObject = {
      let version = definition.json["spec"]?["versions"]?.array?[index]
      return version?["schema"]?["openAPIV3Schema"]?.object ?? JSONObject()
    }
    readSchema = read
    structural = Deferred { StructuralSchema(read()) }
  }

  /// Reads `openAPIV3Schema` anew from the definition's text, which may be a megabyte long.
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

  /// Drops what the schema does not know. An object with unreadable metadata stays as it is.
  func pruned(_ object: JSONObject) -> JSONObject {
    (try? schema.pruned(object).object) ?? object
  }

  /// Prunes an object, and gives it its defaults.
  public func normalized(_ object: JSONObject) -> JSONObject { schema.defaulted(pruned(object)) }
}
