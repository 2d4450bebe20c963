// Written by schema/generate_views.py from schema/views.txt and schema/types.txt. Do not edit.
// swift-format-ignore-file

public import JSON

public enum RBACV1 {
  public struct AggregationRule: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var clusterRoleSelectors: [MetaV1.LabelSelector] { get { json[views: "clusterRoleSelectors"] } set { json[views: "clusterRoleSelectors"] = newValue } }
  }

  public struct ClusterRole: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var aggregationRule: RBACV1.AggregationRule? { get { json[optionalObject: "aggregationRule"].map { .init($0) } } set { json[optionalObject: "aggregationRule"] = newValue?.json } }
    public var apiVersion: String { get { json[string: "apiVersion", omitsEmpty: false] } set { json[string: "apiVersion", omitsEmpty: false] = newValue } }
    public var kind: String { get { json[string: "kind", omitsEmpty: false] } set { json[string: "kind", omitsEmpty: false] = newValue } }
    public var metadata: MetaV1.ObjectMeta { get { .init(json[object: "metadata"]) } set { json[object: "metadata"] = newValue.json } }
    public var rules: [RBACV1.PolicyRule] { get { json[views: "rules", omitsEmpty: false] } set { json[views: "rules", omitsEmpty: false] = newValue } }
  }

  public struct ClusterRoleBinding: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var apiVersion: String { get { json[string: "apiVersion", omitsEmpty: false] } set { json[string: "apiVersion", omitsEmpty: false] = newValue } }
    public var kind: String { get { json[string: "kind", omitsEmpty: false] } set { json[string: "kind", omitsEmpty: false] = newValue } }
    public var metadata: MetaV1.ObjectMeta { get { .init(json[object: "metadata"]) } set { json[object: "metadata"] = newValue.json } }
    public var roleRef: RBACV1.RoleRef { get { .init(json[object: "roleRef"]) } set { json[object: "roleRef"] = newValue.json } }
    public var subjects: [RBACV1.Subject] { get { json[views: "subjects"] } set { json[views: "subjects"] = newValue } }
  }

  public struct PolicyRule: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var apiGroups: [String] { get { json[strings: "apiGroups"] } set { json[strings: "apiGroups"] = newValue } }
    public var nonResourceURLs: [String] { get { json[strings: "nonResourceURLs"] } set { json[strings: "nonResourceURLs"] = newValue } }
    public var resourceNames: [String] { get { json[strings: "resourceNames"] } set { json[strings: "resourceNames"] = newValue } }
    public var resources: [String] { get { json[strings: "resources"] } set { json[strings: "resources"] = newValue } }
    public var verbs: [String] { get { json[strings: "verbs", omitsEmpty: false] } set { json[strings: "verbs", omitsEmpty: false] = newValue } }
  }

  public struct RoleRef: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var apiGroup: String { get { json[string: "apiGroup", omitsEmpty: false] } set { json[string: "apiGroup", omitsEmpty: false] = newValue } }
    public var kind: String { get { json[string: "kind", omitsEmpty: false] } set { json[string: "kind", omitsEmpty: false] = newValue } }
    public var name: String { get { json[string: "name", omitsEmpty: false] } set { json[string: "name", omitsEmpty: false] = newValue } }
  }

  public struct Subject: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var apiGroup: String { get { json[string: "apiGroup"] } set { json[string: "apiGroup"] = newValue } }
    public var kind: String { get { json[string: "kind", omitsEmpty: false] } set { json[string: "kind", omitsEmpty: false] = newValue } }
    public var name: String { get { json[string: "name", omitsEmpty: false] } set { json[string: "name", omitsEmpty: false] = newValue } }
    public var namespace: String { get { json[string: "namespace"] } set { json[string: "namespace"] = newValue } }
  }
}
