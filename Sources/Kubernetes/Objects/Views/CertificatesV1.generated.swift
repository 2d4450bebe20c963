// Written by schema/generate_views.py from schema/views.txt and schema/types.txt. Do not edit.
// swift-format-ignore-file

public import JSON

public enum CertificatesV1 {
  public struct CertificateSigningRequest: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var apiVersion: String { get { json[string: "apiVersion", omitsEmpty: false] } set { json[string: "apiVersion", omitsEmpty: false] = newValue } }
    public var kind: String { get { json[string: "kind", omitsEmpty: false] } set { json[string: "kind", omitsEmpty: false] = newValue } }
    public var metadata: MetaV1.ObjectMeta { get { .init(json[object: "metadata"]) } set { json[object: "metadata"] = newValue.json } }
    public var spec: CertificatesV1.CertificateSigningRequestSpec { get { .init(json[object: "spec"]) } set { json[object: "spec"] = newValue.json } }
    public var status: CertificatesV1.CertificateSigningRequestStatus { get { .init(json[object: "status"]) } set { json[object: "status"] = newValue.json } }
  }

  public struct CertificateSigningRequestSpec: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var expirationSeconds: Int64? { get { json[optionalInt32: "expirationSeconds"] } set { json[optionalInt32: "expirationSeconds"] = newValue } }
    public var extra: JSONObject? { get { json[optionalObject: "extra"] } set { json[optionalObject: "extra"] = newValue } }
    public var groups: [String] { get { json[strings: "groups"] } set { json[strings: "groups"] = newValue } }
    public var request: String { get { json[string: "request", omitsEmpty: false] } set { json[string: "request", omitsEmpty: false] = newValue } }
    public var signerName: String { get { json[string: "signerName", omitsEmpty: false] } set { json[string: "signerName", omitsEmpty: false] = newValue } }
    public var uid: String { get { json[string: "uid"] } set { json[string: "uid"] = newValue } }
    public var usages: [String] { get { json[strings: "usages"] } set { json[strings: "usages"] = newValue } }
    public var username: String { get { json[string: "username"] } set { json[string: "username"] = newValue } }
  }

  public struct CertificateSigningRequestStatus: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var certificate: String { get { json[string: "certificate"] } set { json[string: "certificate"] = newValue } }
    public var conditions: [AnyKind.Condition] { get { json[views: "conditions"] } set { json[views: "conditions"] = newValue } }
  }
}
