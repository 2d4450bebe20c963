// Written by schema/generate_views.py from schema/views.txt and schema/types.txt. Do not edit.
// swift-format-ignore-file

public import JSON

public enum AuthorizationV1 {
  public struct FieldSelectorAttributes: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var rawSelector: String { get { json[string: "rawSelector"] } set { json[string: "rawSelector"] = newValue } }
    public var requirements: [MetaV1.FieldSelectorRequirement] { get { json[views: "requirements"] } set { json[views: "requirements"] = newValue } }
  }

  public struct LabelSelectorAttributes: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var rawSelector: String { get { json[string: "rawSelector"] } set { json[string: "rawSelector"] = newValue } }
    public var requirements: [MetaV1.LabelSelectorRequirement] { get { json[views: "requirements"] } set { json[views: "requirements"] = newValue } }
  }

  public struct NonResourceAttributes: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var path: String { get { json[string: "path"] } set { json[string: "path"] = newValue } }
    public var verb: String { get { json[string: "verb"] } set { json[string: "verb"] = newValue } }
  }

  public struct ResourceAttributes: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var fieldSelector: AuthorizationV1.FieldSelectorAttributes? { get { json[optionalObject: "fieldSelector"].map { .init($0) } } set { json[optionalObject: "fieldSelector"] = newValue?.json } }
    public var group: String { get { json[string: "group"] } set { json[string: "group"] = newValue } }
    public var labelSelector: AuthorizationV1.LabelSelectorAttributes? { get { json[optionalObject: "labelSelector"].map { .init($0) } } set { json[optionalObject: "labelSelector"] = newValue?.json } }
    public var name: String { get { json[string: "name"] } set { json[string: "name"] = newValue } }
    public var namespace: String { get { json[string: "namespace"] } set { json[string: "namespace"] = newValue } }
    public var resource: String { get { json[string: "resource"] } set { json[string: "resource"] = newValue } }
    public var subresource: String { get { json[string: "subresource"] } set { json[string: "subresource"] = newValue } }
    public var verb: String { get { json[string: "verb"] } set { json[string: "verb"] = newValue } }
    public var version: String { get { json[string: "version"] } set { json[string: "version"] = newValue } }
  }

  public struct SubjectAccessReview: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var apiVersion: String { get { json[string: "apiVersion", omitsEmpty: false] } set { json[string: "apiVersion", omitsEmpty: false] = newValue } }
    public var kind: String { get { json[string: "kind", omitsEmpty: false] } set { json[string: "kind", omitsEmpty: false] = newValue } }
    public var metadata: MetaV1.ObjectMeta { get { .init(json[object: "metadata"]) } set { json[object: "metadata"] = newValue.json } }
    public var spec: AuthorizationV1.SubjectAccessReviewSpec { get { .init(json[object: "spec"]) } set { json[object: "spec"] = newValue.json } }
    public var status: AuthorizationV1.SubjectAccessReviewStatus { get { .init(json[object: "status"]) } set { json[object: "status"] = newValue.json } }
  }

  public struct SubjectAccessReviewSpec: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var extra: JSONObject? { get { json[optionalObject: "extra"] } set { json[optionalObject: "extra"] = newValue } }
    public var groups: [String] { get { json[strings: "groups"] } set { json[strings: "groups"] = newValue } }
    public var nonResourceAttributes: AuthorizationV1.NonResourceAttributes? { get { json[optionalObject: "nonResourceAttributes"].map { .init($0) } } set { json[optionalObject: "nonResourceAttributes"] = newValue?.json } }
    public var resourceAttributes: AuthorizationV1.ResourceAttributes? { get { json[optionalObject: "resourceAttributes"].map { .init($0) } } set { json[optionalObject: "resourceAttributes"] = newValue?.json } }
    public var uid: String { get { json[string: "uid"] } set { json[string: "uid"] = newValue } }
    public var user: String { get { json[string: "user"] } set { json[string: "user"] = newValue } }
  }

  public struct SubjectAccessReviewStatus: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var allowed: Bool { get { json[bool: "allowed", omitsEmpty: false] } set { json[bool: "allowed", omitsEmpty: false] = newValue } }
    public var denied: Bool { get { json[bool: "denied"] } set { json[bool: "denied"] = newValue } }
    public var evaluationError: String { get { json[string: "evaluationError"] } set { json[string: "evaluationError"] = newValue } }
    public var reason: String { get { json[string: "reason"] } set { json[string: "reason"] = newValue } }
  }
}
