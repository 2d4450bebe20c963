import JSON
public import Objects

/// The binding of an admission policy: where the policy applies, and the result of a failure.
public struct PolicyBinding: Sendable {
  public let name: String
  let policyName: String
  public let filter: RequestFilter
  /// These are among `Deny`, `Warn` and `Audit`.
  let actions: [String]
  public let params: ParamReference?

  public struct ParamReference: Sendable {
    /// If it is empty, `selector` chooses.
    public let name: String
    /// If it is empty, params that have namespaces are taken from that of the request.
    public let namespace: String
    public let selector: LabelSelector
    /// A request passes if there are no params: `parameterNotFoundAction: Allow`.
    public let allowsNotFound: Bool
  }

  init(_ json: JSONObject) {
    let spec = json["spec"] ?? .null
    name = json["metadata"]?["name"]?.string ?? ""
    policyName = spec["policyName"]?.string ?? ""
    filter = RequestFilter(spec["matchResources"], rulesField: "resourceRules", needsRules: false)
    actions = spec.strings("validationActions")
    params = spec["paramRef"]?.object.map { reference in
      ParamReference(
        name: reference["name"]?.string ?? "", namespace: reference["namespace"]?.string ?? "",
        selector: LabelSelector(admissionSelector: reference["selector"]),
        allowsNotFound: reference["parameterNotFoundAction"] == "Allow")
    }
  }
}
