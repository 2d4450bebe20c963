import Base
import CEL

/// The names that an expression of admission may use, with their types.
///
/// A policy's variable `a` is declared as `variables.a`. An expression so tells which variables it
/// reads, and no others have to be evaluated.
struct ExpressionScope {
  private(set) var declared: [String: ValueType]
  var library = Library.admission
  private var places: [String: Int] = [:]
  private var variableTypes: [String: ValueType] = [:]

  /// `params` is nil for a webhook, and for a policy without a `paramKind`.
  init(object: ValueType = .dyn, params: ValueType? = nil) {
    declared = [
      "object": object, "oldObject": object, "request": Self.request,
      "namespaceObject": Self.namespace, "authorizer": .authorizer,
      "authorizer.requestResource": .resourceCheck,
    ]
    declared["params"] = params
  }

  /// A message is shown to the user, and must not tell what others may do.
  var withoutAuthorizer: ExpressionScope {
    var scope = self
    scope.declared["authorizer"] = nil
    scope.declared["authorizer.requestResource"] = nil
    return scope
  }

  /// Declares `variables`, as yet without fields.
  mutating func openVariables() { declared["variables"] = Self.variables([:]) }

  mutating func declare(variable name: String, _ type: ValueType, at place: Int) {
    // Otherwise the old type would share the dictionary, and each variable would copy it.
    declared["variables"] = nil
    variableTypes[name] = type
    declared["variables"] = Self.variables(variableTypes)
    declared["variables.\(name)"] = type
    places["variables.\(name)"] = place
  }

  /// Returns the places of the policy's variables among the names that an expression reads.
  func places(of names: Set<String>) -> [Int] {
    (names.contains("variables") ? places.map(\.value) : names.compactMap { places[$0] }).sorted()
  }

  private static func variables(_ fields: [String: ValueType]) -> ValueType {
    .object(name: "kubernetes.variables", fields: fields)
  }

  // MARK: - Kubernetes' types

  private static func type(
    _ name: String, texts: [String], _ others: [String: ValueType] = [:]
  ) -> ValueType {
    var fields = others
    for text in texts { fields[text] = .string }
    return .object(name: "kubernetes.\(name)", fields: fields)
  }

  private static let request: ValueType = {
    let kind = type("GroupVersionKind", texts: ["group", "version", "kind"])
    let resource = type("GroupVersionResource", texts: ["group", "version", "resource"])
    let user = type(
      "UserInfo", texts: ["username", "uid"],
      ["groups": .list(.string), "extra": .map(.string, .list(.string))])
    return type(
      "AdmissionRequest",
      texts: ["subResource", "requestSubResource", "name", "namespace", "operation"],
      [
        "kind": kind, "requestKind": kind, "resource": resource, "requestResource": resource,
        "userInfo": user, "dryRun": .bool, "options": .dyn,
      ])
  }()

  private static let namespace: ValueType = {
    let metadata = type(
      "NamespaceMetadata",
      texts: ["name", "generateName", "namespace", "uid", "resourceVersion"],
      [
        "labels": .map(.string, .string), "annotations": .map(.string, .string),
        "creationTimestamp": .dyn, "deletionTimestamp": .dyn, "deletionGracePeriodSeconds": .int,
        "generation": .int, "finalizers": .list(.string),
      ])
    return type(
      "Namespace", texts: [],
      [
        "metadata": metadata,
        "spec": type("NamespaceSpec", texts: [], ["finalizers": .list(.string)]),
        "status": type("NamespaceStatus", texts: ["phase"], ["conditions": .list(.dyn)]),
      ])
  }()
}
