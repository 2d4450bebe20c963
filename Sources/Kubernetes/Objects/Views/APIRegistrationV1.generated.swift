// Written by schema/generate_views.py from schema/views.txt and schema/types.txt. Do not edit.
// swift-format-ignore-file

public import JSON

public enum APIRegistrationV1 {
  public struct APIService: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var apiVersion: String { get { json[string: "apiVersion", omitsEmpty: false] } set { json[string: "apiVersion", omitsEmpty: false] = newValue } }
    public var kind: String { get { json[string: "kind", omitsEmpty: false] } set { json[string: "kind", omitsEmpty: false] = newValue } }
    public var metadata: MetaV1.ObjectMeta { get { .init(json[object: "metadata"]) } set { json[object: "metadata"] = newValue.json } }
    public var spec: APIRegistrationV1.APIServiceSpec { get { .init(json[object: "spec"]) } set { json[object: "spec"] = newValue.json } }
    public var status: APIRegistrationV1.APIServiceStatus { get { .init(json[object: "status"]) } set { json[object: "status"] = newValue.json } }
  }

  public struct APIServiceSpec: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var caBundle: String { get { json[string: "caBundle"] } set { json[string: "caBundle"] = newValue } }
    public var group: String { get { json[string: "group"] } set { json[string: "group"] = newValue } }
    public var groupPriorityMinimum: Int64 { get { json[int32: "groupPriorityMinimum", omitsEmpty: false] } set { json[int32: "groupPriorityMinimum", omitsEmpty: false] = newValue } }
    public var insecureSkipTLSVerify: Bool { get { json[bool: "insecureSkipTLSVerify"] } set { json[bool: "insecureSkipTLSVerify"] = newValue } }
    public var service: APIRegistrationV1.ServiceReference? { get { json[optionalObject: "service"].map { .init($0) } } set { json[optionalObject: "service"] = newValue?.json } }
    public var version: String { get { json[string: "version"] } set { json[string: "version"] = newValue } }
    public var versionPriority: Int64 { get { json[int32: "versionPriority", omitsEmpty: false] } set { json[int32: "versionPriority", omitsEmpty: false] = newValue } }
  }

  public struct APIServiceStatus: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var conditions: [AnyKind.Condition] { get { json[views: "conditions"] } set { json[views: "conditions"] = newValue } }
  }

  public struct ServiceReference: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var name: String { get { json[string: "name"] } set { json[string: "name"] = newValue } }
    public var namespace: String { get { json[string: "namespace"] } set { json[string: "namespace"] = newValue } }
    public var port: Int64? { get { json[optionalInt32: "port"] } set { json[optionalInt32: "port"] = newValue } }
  }
}
