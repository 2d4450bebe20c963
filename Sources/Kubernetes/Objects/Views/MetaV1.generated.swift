// Written by schema/generate_views.py from schema/views.txt and schema/types.txt. Do not edit.
// swift-format-ignore-file

public import Base
public import JSON

public enum MetaV1 {
  public struct DeleteOptions: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var apiVersion: String { get { json[string: "apiVersion", omitsEmpty: false] } set { json[string: "apiVersion", omitsEmpty: false] = newValue } }
    public var dryRun: [String] { get { json[strings: "dryRun"] } set { json[strings: "dryRun"] = newValue } }
    public var gracePeriodSeconds: Int64? { get { json[optionalInt64: "gracePeriodSeconds"] } set { json[optionalInt64: "gracePeriodSeconds"] = newValue } }
    public var ignoreStoreReadErrorWithClusterBreakingPotential: Bool? { get { json[optionalBool: "ignoreStoreReadErrorWithClusterBreakingPotential"] } set { json[optionalBool: "ignoreStoreReadErrorWithClusterBreakingPotential"] = newValue } }
    public var kind: String { get { json[string: "kind", omitsEmpty: false] } set { json[string: "kind", omitsEmpty: false] = newValue } }
    public var orphanDependents: Bool? { get { json[optionalBool: "orphanDependents"] } set { json[optionalBool: "orphanDependents"] = newValue } }
    public var preconditions: MetaV1.Preconditions? { get { json[optionalObject: "preconditions"].map { .init($0) } } set { json[optionalObject: "preconditions"] = newValue?.json } }
    public var propagationPolicy: String? { get { json[optionalString: "propagationPolicy"] } set { json[optionalString: "propagationPolicy"] = newValue } }
  }

  public struct FieldSelectorRequirement: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var key: String { get { json[string: "key", omitsEmpty: false] } set { json[string: "key", omitsEmpty: false] = newValue } }
    public var `operator`: String { get { json[string: "operator", omitsEmpty: false] } set { json[string: "operator", omitsEmpty: false] = newValue } }
    public var values: [String] { get { json[strings: "values"] } set { json[strings: "values"] = newValue } }
  }

  public struct LabelSelector: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var matchExpressions: [MetaV1.LabelSelectorRequirement] { get { json[views: "matchExpressions"] } set { json[views: "matchExpressions"] = newValue } }
    public var matchLabels: StringMap { get { json[map: "matchLabels"] } set { json[map: "matchLabels"] = newValue } }
  }

  public struct LabelSelectorRequirement: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var key: String { get { json[string: "key", omitsEmpty: false] } set { json[string: "key", omitsEmpty: false] = newValue } }
    public var `operator`: String { get { json[string: "operator", omitsEmpty: false] } set { json[string: "operator", omitsEmpty: false] = newValue } }
    public var values: [String] { get { json[strings: "values"] } set { json[strings: "values"] = newValue } }
  }

  public struct ManagedFieldsEntry: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var apiVersion: String { get { json[string: "apiVersion"] } set { json[string: "apiVersion"] = newValue } }
    public var fieldsType: String { get { json[string: "fieldsType"] } set { json[string: "fieldsType"] = newValue } }
    public var fieldsV1: JSONObject? { get { json[optionalObject: "fieldsV1"] } set { json[optionalObject: "fieldsV1"] = newValue } }
    public var manager: String { get { json[string: "manager"] } set { json[string: "manager"] = newValue } }
    public var operation: String { get { json[string: "operation"] } set { json[string: "operation"] = newValue } }
    public var subresource: String { get { json[string: "subresource"] } set { json[string: "subresource"] = newValue } }
    public var time: WallTime? { get { json[time: "time"] } set { json[time: "time"] = newValue } }
  }

  public struct ObjectMeta: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var annotations: StringMap { get { json[map: "annotations"] } set { json[map: "annotations"] = newValue } }
    public var creationTimestamp: WallTime? { get { json[time: "creationTimestamp"] } set { json[time: "creationTimestamp"] = newValue } }
    public var deletionGracePeriodSeconds: Int64? { get { json[optionalInt64: "deletionGracePeriodSeconds"] } set { json[optionalInt64: "deletionGracePeriodSeconds"] = newValue } }
    public var deletionTimestamp: WallTime? { get { json[time: "deletionTimestamp"] } set { json[time: "deletionTimestamp"] = newValue } }
    public var finalizers: [String] { get { json[strings: "finalizers"] } set { json[strings: "finalizers"] = newValue } }
    public var generateName: String { get { json[string: "generateName"] } set { json[string: "generateName"] = newValue } }
    public var generation: Int64 { get { json[int64: "generation"] } set { json[int64: "generation"] = newValue } }
    public var labels: StringMap { get { json[map: "labels"] } set { json[map: "labels"] = newValue } }
    public var managedFields: [MetaV1.ManagedFieldsEntry] { get { json[views: "managedFields"] } set { json[views: "managedFields"] = newValue } }
    public var name: String { get { json[string: "name"] } set { json[string: "name"] = newValue } }
    public var namespace: String { get { json[string: "namespace"] } set { json[string: "namespace"] = newValue } }
    public var ownerReferences: [MetaV1.OwnerReference] { get { json[views: "ownerReferences"] } set { json[views: "ownerReferences"] = newValue } }
    public var resourceVersion: String { get { json[string: "resourceVersion"] } set { json[string: "resourceVersion"] = newValue } }
    public var selfLink: String { get { json[string: "selfLink"] } set { json[string: "selfLink"] = newValue } }
    public var uid: String { get { json[string: "uid"] } set { json[string: "uid"] = newValue } }
  }

  public struct OwnerReference: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var apiVersion: String { get { json[string: "apiVersion", omitsEmpty: false] } set { json[string: "apiVersion", omitsEmpty: false] = newValue } }
    public var blockOwnerDeletion: Bool? { get { json[optionalBool: "blockOwnerDeletion"] } set { json[optionalBool: "blockOwnerDeletion"] = newValue } }
    public var controller: Bool? { get { json[optionalBool: "controller"] } set { json[optionalBool: "controller"] = newValue } }
    public var kind: String { get { json[string: "kind", omitsEmpty: false] } set { json[string: "kind", omitsEmpty: false] = newValue } }
    public var name: String { get { json[string: "name", omitsEmpty: false] } set { json[string: "name", omitsEmpty: false] = newValue } }
    public var uid: String { get { json[string: "uid", omitsEmpty: false] } set { json[string: "uid", omitsEmpty: false] = newValue } }
  }

  public struct Preconditions: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var resourceVersion: String? { get { json[optionalString: "resourceVersion"] } set { json[optionalString: "resourceVersion"] = newValue } }
    public var uid: String? { get { json[optionalString: "uid"] } set { json[optionalString: "uid"] = newValue } }
  }
}
