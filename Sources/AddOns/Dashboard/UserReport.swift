import APIServerCore
import JSON
import Objects
import ReconcilerKit
import Registry

/// Tells the page who is signed in, and in which namespaces that user may list pods.
///
/// A user who may not list namespaces could not find their own ones by the Kubernetes API.
enum UserReport {
  static func json(for asked: DashboardRequest) throws(APIStatus) -> JSONValue {
    guard asked.user != .anonymous else {
      throw APIStatus(401, "Unauthorized", "not signed in")
    }
    let names = asked.view.objects(.namespace).map(\.meta.name).filter {
      asked.allows(AccessAttributes("list", .pod, in: $0))
    }
    return [
      "name": .string(asked.user.name), "namespaces": .array(names.map(JSONValue.string)),
      "seesAllNamespaces": .bool(asked.allows(AccessAttributes("list", .pod, in: nil))),
    ]
  }
}
