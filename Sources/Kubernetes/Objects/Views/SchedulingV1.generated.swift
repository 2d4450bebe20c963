// Written by schema/generate_views.py from schema/views.txt and schema/types.txt. Do not edit.
// swift-format-ignore-file

public import JSON

public enum SchedulingV1 {
  public struct PriorityClass: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var apiVersion: String { get { json[string: "apiVersion", omitsEmpty: false] } set { json[string: "apiVersion", omitsEmpty: false] = newValue } }
    public var description: String { get { json[string: "description"] } set { json[string: "description"] = newValue } }
    public var globalDefault: Bool { get { json[bool: "globalDefault"] } set { json[bool: "globalDefault"] = newValue } }
    public var kind: String { get { json[string: "kind", omitsEmpty: false] } set { json[string: "kind", omitsEmpty: false] = newValue } }
    public var metadata: MetaV1.ObjectMeta { get { .init(json[object: "metadata"]) } set { json[object: "metadata"] = newValue.json } }
    public var preemptionPolicy: String? { get { json[optionalString: "preemptionPolicy"] } set { json[optionalString: "preemptionPolicy"] = newValue } }
    public var value: Int64 { get { json[int32: "value", omitsEmpty: false] } set { json[int32: "value", omitsEmpty: false] = newValue } }
  }
}
