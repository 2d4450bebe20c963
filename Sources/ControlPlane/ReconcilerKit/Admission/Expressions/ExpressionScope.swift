import Base
import CEL

/// The names that an admission expression may use, with their types.
///
/// A policy's variable `a` is declared as `variables.a`. The compiled expression then reports which
/// variables it reads, and only those are evaluated.
struct ExpressionScope {
  private(set) var declared: [String: CELType]
  var library = FunctionLibrary.admission
  private var variableIndexes: [String: Int] = [:]
  private var variableTypes: [String: CELType] = [:]

  /// `params` is nil for a webhook, and for a policy without a `paramKind`.
  init(object: CELType = .dyn, params: CELType? = nil) {
    declared = [
      "object": object, "oldObject": object, "request": Self.request,
      "namespaceObject": Self.namespace, "authorizer": .authorizer,
      "authorizer.requestResource": .resourceCheck,
    ]
    declared["params"] = params
  }

  /// The scope for message expressions. A message is shown to the user, so it must not reveal
  /// authorization decisions.
  var withoutAuthorizer: ExpressionScope {
    var scope = self
    scope.declared["authorizer"] = nil
    scope.declared["authorizer.requestResource"] = nil
    return scope
  }

  /// Declares `variables`, initially without fields.
  mutating func declareVariablesObject() { declared["variables"] = Self.variablesType([:]) }

  mutating func declare(variable name: String, _ type: CELType, at index: Int) {
    // Release the old type first. Otherwise it would share the dictionary, which would be copied
    // for each new variable.
    declared["variables"] = nil
    variableTypes[name] = type
    declared["variables"] = Self.variablesType(variableTypes)
    declared["variables.\(name)"] = type
    variableIndexes["variables.\(name)"] = index
  }

  /// Returns the indexes of the policy variables among the names that an expression reads.
  func indexes(of names: Set<String>) -> [Int] {
    (names.contains("variables")
      ? variableIndexes.map(\.value) : names.compactMap { variableIndexes[$0] }).sorted()
  }

  private static func variablesType(_ fields: [String: CELType]) -> CELType {
    .object(name: "kubernetes.variables", fields: fields)
  }

  // MARK: - Kubernetes' types

  private static func objectType(
    _ name: String, stringFields: [String], _ others: [String: CELType] = [:]
  ) -> CELType {
    var fields = others
    for text in stringFields { fields[text] = .string }
    return .object(name: "kubernetes.\(name)", fields: fields)
  }

  private static let request: CELType = {
    let kind = objectType("GroupVersionKind", stringFields: ["group", "version", "kind"])
    let resource = objectType(
      "GroupVersionResource", stringFields: ["group", "version", "resource"])
    let user = objectType(
      "UserInfo", stringFields: ["username", "uid"],
      ["groups": .list(.string), "extra": .map(.string, .list(.string))])
    return objectType(
      "AdmissionRequest",
      stringFields: ["subResource", "requestSubResource", "name", "namespace", "operation"],
      [
        "kind": kind, "requestKind": kind, "resource": resource, "requestResource": resource,
        "userInfo": user, "dryRun": .bool, "options": .dyn,
      ])
  }()

  private static let namespace: CELType = {
    let metadata = objectType(
      "NamespaceMetadata",
      stringFields: ["name", "generateName", "namespace", "uid", "resourceVersion"],
      [
        "labels": .map(.string, .string), "annotations": .map(.string, .string),
        "creationTimestamp": .dyn, "deletionTimestamp": .dyn, "deletionGracePeriodSeconds": .int,
        "generation": .int, "finalizers": .list(.string),
      ])
    return objectType(
      "Namespace", stringFields: [],
      [
        "metadata": metadata,
        "spec": objectType("NamespaceSpec", stringFields: [], ["finalizers": .list(.string)]),
        "status": objectType(
          "NamespaceStatus", stringFields: ["phase"], ["conditions": .list(.dyn)]),
      ])
  }()
}
