import APIServerCore
import JSON
import Objects
import ReconcilerKit
import Registry

/// Tells the page who is signed in, and in which namespaces that user may list pods.
///
/// A user who may not list namespaces could not find their own ones by the Kubernetes API.
enum UserReport {
  static func json(for context: DashboardRequest) throws(APIStatus) -> JSONValue {
    guard context.user != .anonymous else {
      throw APIStatus(401, "Unauthorized", "not signed in")
    }
    let names = context.view.objects(.namespace).map(\.meta.name).filter {
      context.allows(AccessAttributes("list", .pod, in: $0))
    }
    return [
      "name": .string(context.user.name), "namespaces": .array(names.map(JSONValue.string)),
      "seesAllNamespaces": .bool(context.allows(AccessAttributes("list", .pod, in: nil))),
    ]
  }
}
