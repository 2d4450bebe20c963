import CEL
public import JSON
import Objects

/// A compiled ValidatingAdmissionPolicy or MutatingAdmissionPolicy.
public struct AdmissionPolicy: Sendable {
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

  init(_ json: JSONObject, object: CELType, params: CELType) {
    // A MutatingAdmissionPolicy has the same fields, plus `mutations` and `reinvocationPolicy`.
    let spec = AdmissionregistrationV1.ValidatingAdmissionPolicySpec(value: json["spec"])
    let mutationList = spec.json["mutations"]
    name = json.metadata.name
    filter = RequestFilter(spec.matchConstraints?.value, rulesField: "resourceRules")
    failsOpen = spec.failurePolicy == "Ignore"
    paramKind = spec.paramKind.map { ($0.apiVersion, $0.kind) }
    var scope = ExpressionScope(object: object, params: paramKind == nil ? nil : params)
    kindName = mutationList == nil ? "ValidatingAdmissionPolicy" : "MutatingAdmissionPolicy"
    isReinvoked = spec.json["reinvocationPolicy"] == "IfNeeded"
    conditions = MatchConditions(spec.json["matchConditions"], scope)
    if mutationList != nil { scope.library = .mutation }
    variables = Self.compileVariables(spec.variables, into: &scope)
    mutations = (mutationList?.array ?? []).map { [scope] in PolicyMutation($0, scope) }
    let messageScope = scope.withoutAuthorizer
    validations = spec.validations.map { validation in
      let message = validation.messageExpression
      return Validation(
        expression: AdmissionExpression(validation.expression, scope, resultTypes: [.bool]),
        messageExpression: message.isEmpty
          ? nil : AdmissionExpression(message, messageScope, resultTypes: [.string]),
        message: validation.message, reason: validation.reason ?? "Invalid")
    }
    auditAnnotations = spec.auditAnnotations.map {
      NamedExpression(
        name: $0.key,
        expression: AdmissionExpression($0.valueExpression, scope, resultTypes: [.string, .null]))
    }
    let expressions =
      (variables + auditAnnotations).map(\.expression) + validations.map(\.expression)
      + mutations.map(\.expression)
    usesAuthorizer = conditions.usesAuthorizer || expressions.contains(where: \.usesAuthorizer)
  }

  private static func compileVariables(
    _ list: [AdmissionregistrationV1.Variable], into scope: inout ExpressionScope
  ) -> [NamedExpression] {
    if !list.isEmpty { scope.declareVariablesObject() }
    var variables: [NamedExpression] = []
    for variable in list {
      let name = variable.name
      let expression = AdmissionExpression(variable.expression, scope, resultTypes: [])
      scope.declare(variable: name, expression.expression?.type ?? .dyn, at: variables.count)
      variables.append(NamedExpression(name: name, expression: expression))
    }
    return variables
  }
}
