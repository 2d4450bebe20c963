import APIServerCore
import JSON
import Objects
import ReconcilerKit
import Registry

/// Reports who is signed in, and in which namespaces that user may list pods.
///
/// Users who may not list namespaces cannot find their own namespaces through the Kubernetes API.
enum CurrentUserReport {
  static func json(for context: DashboardRequest) throws(APIStatus) -> JSONValue {
    guard context.user != .anonymous else { throw APIStatus(401, "Unauthorized", "not signed in") }
    let names = context.view.objects(.namespace).map(\.meta.name).filter {
      context.allows(AccessAttributes("list", .pod, in: $0))
    }
    return [
      "name": .string(context.user.name), "namespaces": .array(names.map(JSONValue.string)),
      "seesAllNamespaces": .bool(context.allows(AccessAttributes("list", .pod, in: nil))),
    ]
  }
}
