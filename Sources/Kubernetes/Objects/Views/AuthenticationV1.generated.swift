// Written by schema/generate_views.py from schema/views.txt and schema/types.txt. Do not edit.
// swift-format-ignore-file

public import Base
public import JSON

public enum AuthenticationV1 {
  public struct BoundObjectReference: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var apiVersion: String { get { json[string: "apiVersion"] } set { json[string: "apiVersion"] = newValue } }
    public var kind: String { get { json[string: "kind"] } set { json[string: "kind"] = newValue } }
    public var name: String { get { json[string: "name"] } set { json[string: "name"] = newValue } }
    public var uid: String { get { json[string: "uid"] } set { json[string: "uid"] = newValue } }
  }

  public struct TokenRequest: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var apiVersion: String { get { json[string: "apiVersion", omitsEmpty: false] } set { json[string: "apiVersion", omitsEmpty: false] = newValue } }
    public var kind: String { get { json[string: "kind", omitsEmpty: false] } set { json[string: "kind", omitsEmpty: false] = newValue } }
    public var metadata: MetaV1.ObjectMeta { get { .init(json[object: "metadata"]) } set { json[object: "metadata"] = newValue.json } }
    public var spec: AuthenticationV1.TokenRequestSpec { get { .init(json[object: "spec"]) } set { json[object: "spec"] = newValue.json } }
    public var status: AuthenticationV1.TokenRequestStatus { get { .init(json[object: "status"]) } set { json[object: "status"] = newValue.json } }
  }

  public struct TokenRequestSpec: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var audiences: [String] { get { json[strings: "audiences", omitsEmpty: false] } set { json[strings: "audiences", omitsEmpty: false] = newValue } }
    public var boundObjectRef: AuthenticationV1.BoundObjectReference? { get { json[optionalObject: "boundObjectRef"].map { .init($0) } } set { json[optionalObject: "boundObjectRef"] = newValue?.json } }
    public var expirationSeconds: Int64? { get { json[optionalInt64: "expirationSeconds"] } set { json[optionalInt64: "expirationSeconds"] = newValue } }
  }

  public struct TokenRequestStatus: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var expirationTimestamp: WallTime? { get { json[time: "expirationTimestamp"] } set { json[time: "expirationTimestamp"] = newValue } }
    public var token: String { get { json[string: "token", omitsEmpty: false] } set { json[string: "token", omitsEmpty: false] = newValue } }
  }
}
