// Written by schema/generate_views.py from schema/views.txt and schema/types.txt. Do not edit.
// swift-format-ignore-file

public import Base
public import JSON

public enum CoordinationV1 {
  public struct Lease: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var apiVersion: String { get { json[string: "apiVersion", omitsEmpty: false] } set { json[string: "apiVersion", omitsEmpty: false] = newValue } }
    public var kind: String { get { json[string: "kind", omitsEmpty: false] } set { json[string: "kind", omitsEmpty: false] = newValue } }
    public var metadata: MetaV1.ObjectMeta { get { .init(json[object: "metadata"]) } set { json[object: "metadata"] = newValue.json } }
    public var spec: CoordinationV1.LeaseSpec { get { .init(json[object: "spec"]) } set { json[object: "spec"] = newValue.json } }
  }

  public struct LeaseSpec: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var acquireTime: WallTime? { get { json[microTime: "acquireTime"] } set { json[microTime: "acquireTime"] = newValue } }
    public var holderIdentity: String? { get { json[optionalString: "holderIdentity"] } set { json[optionalString: "holderIdentity"] = newValue } }
    public var leaseDurationSeconds: Int64? { get { json[optionalInt32: "leaseDurationSeconds"] } set { json[optionalInt32: "leaseDurationSeconds"] = newValue } }
    public var leaseTransitions: Int64? { get { json[optionalInt32: "leaseTransitions"] } set { json[optionalInt32: "leaseTransitions"] = newValue } }
    public var preferredHolder: String? { get { json[optionalString: "preferredHolder"] } set { json[optionalString: "preferredHolder"] = newValue } }
    public var renewTime: WallTime? { get { json[microTime: "renewTime"] } set { json[microTime: "renewTime"] = newValue } }
    public var strategy: String? { get { json[optionalString: "strategy"] } set { json[optionalString: "strategy"] = newValue } }
  }
}
