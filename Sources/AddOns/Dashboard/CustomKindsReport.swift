import APIServerCore
import JSON
import Objects
import ReconcilerKit
import Registry

/// Serves `/page/api/definitions`, which lists custom kinds for users who may not list CRDs.
///
/// It has only the names, versions and schemas, which discovery and OpenAPI show to the same users.
enum CustomKindsReport {
  static func json(for context: DashboardRequest) throws(APIStatus) -> JSONValue {
    try context.requirePermission(AccessAttributes(verb: "get", .path("/openapi/v3")))
    let items = context.view.objects(.customResourceDefinition).map { definition -> JSONValue in
      var json = definition.json
      json["metadata"] = [
        "name": .string(definition.meta.name), "uid": .string(definition.meta.uid),
      ]
      json.editMember("spec") { $0["conversion"] = nil }
      return .object(json)
    }
    return ["items": .array(items)]
  }
}
