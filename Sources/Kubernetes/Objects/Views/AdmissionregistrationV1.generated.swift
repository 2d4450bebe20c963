// Written by schema/generate_views.py from schema/views.txt and schema/types.txt. Do not edit.
// swift-format-ignore-file

public import JSON

public enum AdmissionregistrationV1 {
  public struct AuditAnnotation: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var key: String { get { json[string: "key", omitsEmpty: false] } set { json[string: "key", omitsEmpty: false] = newValue } }
    public var valueExpression: String { get { json[string: "valueExpression", omitsEmpty: false] } set { json[string: "valueExpression", omitsEmpty: false] = newValue } }
  }

  public struct MatchCondition: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var expression: String { get { json[string: "expression", omitsEmpty: false] } set { json[string: "expression", omitsEmpty: false] = newValue } }
    public var name: String { get { json[string: "name", omitsEmpty: false] } set { json[string: "name", omitsEmpty: false] = newValue } }
  }

  public struct MatchResources: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var excludeResourceRules: [AdmissionregistrationV1.NamedRuleWithOperations] { get { json[views: "excludeResourceRules"] } set { json[views: "excludeResourceRules"] = newValue } }
    public var matchPolicy: String? { get { json[optionalString: "matchPolicy"] } set { json[optionalString: "matchPolicy"] = newValue } }
    public var namespaceSelector: MetaV1.LabelSelector? { get { json[optionalObject: "namespaceSelector"].map { .init($0) } } set { json[optionalObject: "namespaceSelector"] = newValue?.json } }
    public var objectSelector: MetaV1.LabelSelector? { get { json[optionalObject: "objectSelector"].map { .init($0) } } set { json[optionalObject: "objectSelector"] = newValue?.json } }
    public var resourceRules: [AdmissionregistrationV1.NamedRuleWithOperations] { get { json[views: "resourceRules"] } set { json[views: "resourceRules"] = newValue } }
  }

  public struct NamedRuleWithOperations: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var apiGroups: [String] { get { json[strings: "apiGroups"] } set { json[strings: "apiGroups"] = newValue } }
    public var apiVersions: [String] { get { json[strings: "apiVersions"] } set { json[strings: "apiVersions"] = newValue } }
    public var operations: [String] { get { json[strings: "operations"] } set { json[strings: "operations"] = newValue } }
    public var resourceNames: [String] { get { json[strings: "resourceNames"] } set { json[strings: "resourceNames"] = newValue } }
    public var resources: [String] { get { json[strings: "resources"] } set { json[strings: "resources"] = newValue } }
    public var scope: String? { get { json[optionalString: "scope"] } set { json[optionalString: "scope"] = newValue } }
  }

  public struct ParamKind: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var apiVersion: String { get { json[string: "apiVersion"] } set { json[string: "apiVersion"] = newValue } }
    public var kind: String { get { json[string: "kind"] } set { json[string: "kind"] = newValue } }
  }

  public struct ParamRef: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var name: String { get { json[string: "name"] } set { json[string: "name"] = newValue } }
    public var namespace: String { get { json[string: "namespace"] } set { json[string: "namespace"] = newValue } }
    public var parameterNotFoundAction: String? { get { json[optionalString: "parameterNotFoundAction"] } set { json[optionalString: "parameterNotFoundAction"] = newValue } }
    public var selector: MetaV1.LabelSelector? { get { json[optionalObject: "selector"].map { .init($0) } } set { json[optionalObject: "selector"] = newValue?.json } }
  }

  public struct ValidatingAdmissionPolicyBindingSpec: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var matchResources: AdmissionregistrationV1.MatchResources? { get { json[optionalObject: "matchResources"].map { .init($0) } } set { json[optionalObject: "matchResources"] = newValue?.json } }
    public var paramRef: AdmissionregistrationV1.ParamRef? { get { json[optionalObject: "paramRef"].map { .init($0) } } set { json[optionalObject: "paramRef"] = newValue?.json } }
    public var policyName: String { get { json[string: "policyName"] } set { json[string: "policyName"] = newValue } }
    public var validationActions: [String] { get { json[strings: "validationActions"] } set { json[strings: "validationActions"] = newValue } }
  }

  public struct ValidatingAdmissionPolicySpec: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var auditAnnotations: [AdmissionregistrationV1.AuditAnnotation] { get { json[views: "auditAnnotations"] } set { json[views: "auditAnnotations"] = newValue } }
    public var failurePolicy: String? { get { json[optionalString: "failurePolicy"] } set { json[optionalString: "failurePolicy"] = newValue } }
    public var matchConditions: [AdmissionregistrationV1.MatchCondition] { get { json[views: "matchConditions"] } set { json[views: "matchConditions"] = newValue } }
    public var matchConstraints: AdmissionregistrationV1.MatchResources? { get { json[optionalObject: "matchConstraints"].map { .init($0) } } set { json[optionalObject: "matchConstraints"] = newValue?.json } }
    public var paramKind: AdmissionregistrationV1.ParamKind? { get { json[optionalObject: "paramKind"].map { .init($0) } } set { json[optionalObject: "paramKind"] = newValue?.json } }
    public var validations: [AdmissionregistrationV1.Validation] { get { json[views: "validations"] } set { json[views: "validations"] = newValue } }
    public var variables: [AdmissionregistrationV1.Variable] { get { json[views: "variables"] } set { json[views: "variables"] = newValue } }
  }

  public struct Validation: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var expression: String { get { json[string: "expression", omitsEmpty: false] } set { json[string: "expression", omitsEmpty: false] = newValue } }
    public var message: String { get { json[string: "message"] } set { json[string: "message"] = newValue } }
    public var messageExpression: String { get { json[string: "messageExpression"] } set { json[string: "messageExpression"] = newValue } }
    public var reason: String? { get { json[optionalString: "reason"] } set { json[optionalString: "reason"] = newValue } }
  }

  public struct Variable: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var expression: String { get { json[string: "expression", omitsEmpty: false] } set { json[string: "expression", omitsEmpty: false] = newValue } }
    public var name: String { get { json[string: "name", omitsEmpty: false] } set { json[string: "name", omitsEmpty: false] = newValue } }
  }
}
