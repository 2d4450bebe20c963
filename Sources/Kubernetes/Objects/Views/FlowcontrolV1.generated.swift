// Written by schema/generate_views.py from schema/views.txt and schema/types.txt. Do not edit.
// swift-format-ignore-file

public import JSON

public enum FlowcontrolV1 {
  public struct ExemptPriorityLevelConfiguration: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var lendablePercent: Int64? { get { json[optionalInt32: "lendablePercent"] } set { json[optionalInt32: "lendablePercent"] = newValue } }
    public var nominalConcurrencyShares: Int64? { get { json[optionalInt32: "nominalConcurrencyShares"] } set { json[optionalInt32: "nominalConcurrencyShares"] = newValue } }
  }

  public struct FlowDistinguisherMethod: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var type: String { get { json[string: "type", omitsEmpty: false] } set { json[string: "type", omitsEmpty: false] = newValue } }
  }

  public struct FlowSchema: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var apiVersion: String { get { json[string: "apiVersion", omitsEmpty: false] } set { json[string: "apiVersion", omitsEmpty: false] = newValue } }
    public var kind: String { get { json[string: "kind", omitsEmpty: false] } set { json[string: "kind", omitsEmpty: false] = newValue } }
    public var metadata: MetaV1.ObjectMeta { get { .init(json[object: "metadata"]) } set { json[object: "metadata"] = newValue.json } }
    public var spec: FlowcontrolV1.FlowSchemaSpec { get { .init(json[object: "spec"]) } set { json[object: "spec"] = newValue.json } }
    public var status: FlowcontrolV1.FlowSchemaStatus { get { .init(json[object: "status"]) } set { json[object: "status"] = newValue.json } }
  }

  public struct FlowSchemaSpec: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var distinguisherMethod: FlowcontrolV1.FlowDistinguisherMethod? { get { json[optionalObject: "distinguisherMethod"].map { .init($0) } } set { json[optionalObject: "distinguisherMethod"] = newValue?.json } }
    public var matchingPrecedence: Int64 { get { json[int32: "matchingPrecedence", omitsEmpty: false] } set { json[int32: "matchingPrecedence", omitsEmpty: false] = newValue } }
    public var priorityLevelConfiguration: FlowcontrolV1.PriorityLevelConfigurationReference { get { .init(json[object: "priorityLevelConfiguration"]) } set { json[object: "priorityLevelConfiguration"] = newValue.json } }
    public var rules: [FlowcontrolV1.PolicyRulesWithSubjects] { get { json[views: "rules"] } set { json[views: "rules"] = newValue } }
  }

  public struct FlowSchemaStatus: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var conditions: [AnyKind.Condition] { get { json[views: "conditions"] } set { json[views: "conditions"] = newValue } }
  }

  public struct GroupSubject: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var name: String { get { json[string: "name", omitsEmpty: false] } set { json[string: "name", omitsEmpty: false] = newValue } }
  }

  public struct LimitResponse: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var queuing: FlowcontrolV1.QueuingConfiguration? { get { json[optionalObject: "queuing"].map { .init($0) } } set { json[optionalObject: "queuing"] = newValue?.json } }
    public var type: String { get { json[string: "type", omitsEmpty: false] } set { json[string: "type", omitsEmpty: false] = newValue } }
  }

  public struct LimitedPriorityLevelConfiguration: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var borrowingLimitPercent: Int64? { get { json[optionalInt32: "borrowingLimitPercent"] } set { json[optionalInt32: "borrowingLimitPercent"] = newValue } }
    public var lendablePercent: Int64? { get { json[optionalInt32: "lendablePercent"] } set { json[optionalInt32: "lendablePercent"] = newValue } }
    public var limitResponse: FlowcontrolV1.LimitResponse { get { .init(json[object: "limitResponse"]) } set { json[object: "limitResponse"] = newValue.json } }
    public var nominalConcurrencyShares: Int64? { get { json[optionalInt32: "nominalConcurrencyShares"] } set { json[optionalInt32: "nominalConcurrencyShares"] = newValue } }
  }

  public struct NonResourcePolicyRule: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var nonResourceURLs: [String] { get { json[strings: "nonResourceURLs", omitsEmpty: false] } set { json[strings: "nonResourceURLs", omitsEmpty: false] = newValue } }
    public var verbs: [String] { get { json[strings: "verbs", omitsEmpty: false] } set { json[strings: "verbs", omitsEmpty: false] = newValue } }
  }

  public struct PolicyRulesWithSubjects: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var nonResourceRules: [FlowcontrolV1.NonResourcePolicyRule] { get { json[views: "nonResourceRules"] } set { json[views: "nonResourceRules"] = newValue } }
    public var resourceRules: [FlowcontrolV1.ResourcePolicyRule] { get { json[views: "resourceRules"] } set { json[views: "resourceRules"] = newValue } }
    public var subjects: [FlowcontrolV1.Subject] { get { json[views: "subjects", omitsEmpty: false] } set { json[views: "subjects", omitsEmpty: false] = newValue } }
  }

  public struct PriorityLevelConfiguration: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var apiVersion: String { get { json[string: "apiVersion", omitsEmpty: false] } set { json[string: "apiVersion", omitsEmpty: false] = newValue } }
    public var kind: String { get { json[string: "kind", omitsEmpty: false] } set { json[string: "kind", omitsEmpty: false] = newValue } }
    public var metadata: MetaV1.ObjectMeta { get { .init(json[object: "metadata"]) } set { json[object: "metadata"] = newValue.json } }
    public var spec: FlowcontrolV1.PriorityLevelConfigurationSpec { get { .init(json[object: "spec"]) } set { json[object: "spec"] = newValue.json } }
    public var status: FlowcontrolV1.PriorityLevelConfigurationStatus { get { .init(json[object: "status"]) } set { json[object: "status"] = newValue.json } }
  }

  public struct PriorityLevelConfigurationReference: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var name: String { get { json[string: "name", omitsEmpty: false] } set { json[string: "name", omitsEmpty: false] = newValue } }
  }

  public struct PriorityLevelConfigurationSpec: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var exempt: FlowcontrolV1.ExemptPriorityLevelConfiguration? { get { json[optionalObject: "exempt"].map { .init($0) } } set { json[optionalObject: "exempt"] = newValue?.json } }
    public var limited: FlowcontrolV1.LimitedPriorityLevelConfiguration? { get { json[optionalObject: "limited"].map { .init($0) } } set { json[optionalObject: "limited"] = newValue?.json } }
    public var type: String { get { json[string: "type", omitsEmpty: false] } set { json[string: "type", omitsEmpty: false] = newValue } }
  }

  public struct PriorityLevelConfigurationStatus: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var conditions: [AnyKind.Condition] { get { json[views: "conditions"] } set { json[views: "conditions"] = newValue } }
  }

  public struct QueuingConfiguration: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var handSize: Int64 { get { json[int32: "handSize", omitsEmpty: false] } set { json[int32: "handSize", omitsEmpty: false] = newValue } }
    public var queueLengthLimit: Int64 { get { json[int32: "queueLengthLimit", omitsEmpty: false] } set { json[int32: "queueLengthLimit", omitsEmpty: false] = newValue } }
    public var queues: Int64 { get { json[int32: "queues", omitsEmpty: false] } set { json[int32: "queues", omitsEmpty: false] = newValue } }
  }

  public struct ResourcePolicyRule: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var apiGroups: [String] { get { json[strings: "apiGroups", omitsEmpty: false] } set { json[strings: "apiGroups", omitsEmpty: false] = newValue } }
    public var clusterScope: Bool { get { json[bool: "clusterScope"] } set { json[bool: "clusterScope"] = newValue } }
    public var namespaces: [String] { get { json[strings: "namespaces", omitsEmpty: false] } set { json[strings: "namespaces", omitsEmpty: false] = newValue } }
    public var resources: [String] { get { json[strings: "resources", omitsEmpty: false] } set { json[strings: "resources", omitsEmpty: false] = newValue } }
    public var verbs: [String] { get { json[strings: "verbs", omitsEmpty: false] } set { json[strings: "verbs", omitsEmpty: false] = newValue } }
  }

  public struct ServiceAccountSubject: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var name: String { get { json[string: "name", omitsEmpty: false] } set { json[string: "name", omitsEmpty: false] = newValue } }
    public var namespace: String { get { json[string: "namespace", omitsEmpty: false] } set { json[string: "namespace", omitsEmpty: false] = newValue } }
  }

  public struct Subject: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var group: FlowcontrolV1.GroupSubject? { get { json[optionalObject: "group"].map { .init($0) } } set { json[optionalObject: "group"] = newValue?.json } }
    public var kind: String { get { json[string: "kind", omitsEmpty: false] } set { json[string: "kind", omitsEmpty: false] = newValue } }
    public var serviceAccount: FlowcontrolV1.ServiceAccountSubject? { get { json[optionalObject: "serviceAccount"].map { .init($0) } } set { json[optionalObject: "serviceAccount"] = newValue?.json } }
    public var user: FlowcontrolV1.UserSubject? { get { json[optionalObject: "user"].map { .init($0) } } set { json[optionalObject: "user"] = newValue?.json } }
  }

  public struct UserSubject: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var name: String { get { json[string: "name", omitsEmpty: false] } set { json[string: "name", omitsEmpty: false] = newValue } }
  }
}
