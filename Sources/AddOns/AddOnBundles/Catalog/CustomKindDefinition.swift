import JSON
import KubeClientCore

/// A namespaced kind that an add-on defines.
struct CustomKindDefinition: OpenAPISchemaBuilding {
  var group = "keelson.dev"
  var version = "v1"
  let kind: String
  var shortNames: JSONValue = []
  var categories: JSONValue = []
  let spec: JSONValue
  /// The status schema. If it is set, the kind has the `status` subresource.
  var status: JSONValue?
  /// Additional fields of the version, such as `additionalPrinterColumns`.
  var extraFields: JSONValue = [:]

  var definition: JSONValue {
    let plural = APIObjectReference(group, kind, name: "").plural
    let names: JSONValue = [
      "kind": .string(kind), "plural": .string(plural), "shortNames": shortNames,
      "categories": categories,
    ]
    let address = APIObjectReference(
      "apiextensions.k8s.io/v1", "CustomResourceDefinition", name: "\(plural).\(group)")
    return address.makeObject([
      "spec": [
        "group": .string(group), "scope": "Namespaced", "names": names, "versions": [servedVersion],
      ]
    ])
  }

  private var servedVersion: JSONValue {
    // A missing status becomes null, which is omitted from the schema.
    let schema = Self.objectSchema(["spec": spec, "status": status ?? .null], required: ["spec"])
    let fields: JSONValue = [
      "name": .string(version), "served": true, "storage": true,
      "schema": ["openAPIV3Schema": schema],
      "subresources": status.map { _ in ["status": [:]] } ?? .null,
    ]
    return JSONMergePatch.apply(fields, to: extraFields)
  }
}
