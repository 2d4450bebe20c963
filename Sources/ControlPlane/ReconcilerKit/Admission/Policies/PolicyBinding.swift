import JSON
public import Objects

/// The binding of an admission policy: where the policy applies, and the result of a failure.
public struct PolicyBinding: Sendable {
  public let name: String
  let policyName: String
  public let filter: RequestFilter
  /// Any of `Deny`, `Warn` and `Audit`.
  let actions: [String]
  public let params: ParamReference?

  public struct ParamReference: Sendable {
    /// The name of the params object. If empty, `selector` selects the objects.
    public let name: String
    /// If empty, namespaced params are read from the request's namespace.
    public let namespace: String
    public let selector: LabelSelector
    /// Whether a request is allowed if no params exist (`parameterNotFoundAction: Allow`).
    public let allowsNotFound: Bool
  }

  init(_ json: JSONObject) {
    let spec = AdmissionregistrationV1.ValidatingAdmissionPolicyBindingSpec(value: json["spec"])
    name = json.metadata.name
    policyName = spec.policyName
    filter = RequestFilter(
      spec.matchResources?.value, rulesField: "resourceRules", needsRules: false)
    actions = spec.validationActions
    params = spec.paramRef.map { reference in
      ParamReference(
        name: reference.name, namespace: reference.namespace,
        selector: LabelSelector(admissionSelector: reference.selector?.value),
        allowsNotFound: reference.parameterNotFoundAction == "Allow")
    }
  }
}
