import CEL
public import JSON

/// A compiled ValidatingAdmissionPolicy or MutatingAdmissionPolicy.
public struct Policy: Sendable {
  public let name: String
  public let filter: RequestFilter
  /// Whether a request is allowed if the policy cannot be evaluated (`failurePolicy: Ignore`).
  public let failsOpen: Bool
  public let paramKind: (apiVersion: String, name: String)?
  public let conditions: MatchConditions
  public let variables: [NamedExpression]
  public let validations: [Validation]
  public let auditAnnotations: [NamedExpression]
  public let mutations: [PolicyMutation]
  /// Whether the mutations run again after another policy or a webhook has changed the object.
  public let isReinvoked: Bool
  /// The policy's kind, for messages.
  public let kindName: String
  public let usesAuthorizer: Bool

  public struct Validation: Sendable {
    public let expression: AdmissionExpression
    public let messageExpression: AdmissionExpression?
    let message: String
    /// A meta/v1 StatusReason.
    let reason: String
  }

  public init(_ json: JSONObject) { self.init(json, object: .dyn, params: .dyn) }

  /// Compiles the expressions for objects and params of these types.
  init(_ json: JSONObject, object: CELType, params: CELType) {
    let spec = json["spec"]
    name = json["metadata"]?["name"]?.string ?? ""
    filter = RequestFilter(spec?["matchConstraints"], rulesField: "resourceRules")
    failsOpen = spec?["failurePolicy"] == "Ignore"
    paramKind = spec?["paramKind"]?.object.map {
      ($0["apiVersion"]?.string ?? "", $0["kind"]?.string ?? "")
    }
    var scope = ExpressionScope(object: object, params: paramKind == nil ? nil : params)
    kindName = spec?["mutations"] == nil ? "ValidatingAdmissionPolicy" : "MutatingAdmissionPolicy"
    isReinvoked = spec?["reinvocationPolicy"] == "IfNeeded"
    conditions = MatchConditions(spec?["matchConditions"], scope)
    if spec?["mutations"] != nil { scope.library = .mutation }
    variables = Self.variables(spec?["variables"]?.array ?? [], into: &scope)
    mutations = (spec?["mutations"]?.array ?? []).map { [scope] in PolicyMutation($0, scope) }
    let messageScope = scope.withoutAuthorizer
    validations = (spec?["validations"]?.array ?? []).map { json in
      let message = json["messageExpression"]?.string ?? ""
      return Validation(
        expression: AdmissionExpression(
          json["expression"]?.string ?? "", scope, resultTypes: [.bool]),
        messageExpression: message.isEmpty
          ? nil : AdmissionExpression(message, messageScope, resultTypes: [.string]),
        message: json["message"]?.string ?? "", reason: json["reason"]?.string ?? "Invalid")
    }
    auditAnnotations = (spec?["auditAnnotations"]?.array ?? []).map { json in
      NamedExpression(
        name: json["key"]?.string ?? "",
        expression: AdmissionExpression(
          json["valueExpression"]?.string ?? "", scope, resultTypes: [.string, .null]))
    }
    let expressions =
      (variables + auditAnnotations).map(\.expression) + validations.map(\.expression)
      + mutations.map(\.expression)
    usesAuthorizer = conditions.usesAuthorizer || expressions.contains(where: \.usesAuthorizer)
  }

  private static func variables(
    _ list: [JSONValue], into scope: inout ExpressionScope
  ) -> [NamedExpression] {
    if !list.isEmpty { scope.declareVariablesObject() }
    var variables: [NamedExpression] = []
    for json in list {
      let name = json["name"]?.string ?? ""
      let expression = AdmissionExpression(json["expression"]?.string ?? "", scope, resultTypes: [])
      scope.declare(variable: name, expression.expression?.type ?? .dyn, at: variables.count)
      variables.append(NamedExpression(name: name, expression: expression))
    }
    return variables
  }
}
