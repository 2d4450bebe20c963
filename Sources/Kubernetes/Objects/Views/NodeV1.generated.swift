// Written by schema/generate_views.py from schema/views.txt and schema/types.txt. Do not edit.
// swift-format-ignore-file

public import JSON

public enum NodeV1 {
  public struct Overhead: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var podFixed: ResourceList { get { json[resources: "podFixed"] } set { json[resources: "podFixed"] = newValue } }
  }

  public struct RuntimeClass: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var apiVersion: String { get { json[string: "apiVersion", omitsEmpty: false] } set { json[string: "apiVersion", omitsEmpty: false] = newValue } }
    public var handler: String { get { json[string: "handler", omitsEmpty: false] } set { json[string: "handler", omitsEmpty: false] = newValue } }
    public var kind: String { get { json[string: "kind", omitsEmpty: false] } set { json[string: "kind", omitsEmpty: false] = newValue } }
    public var metadata: MetaV1.ObjectMeta { get { .init(json[object: "metadata"]) } set { json[object: "metadata"] = newValue.json } }
    public var overhead: NodeV1.Overhead? { get { json[optionalObject: "overhead"].map { .init($0) } } set { json[optionalObject: "overhead"] = newValue?.json } }
    public var scheduling: NodeV1.Scheduling? { get { json[optionalObject: "scheduling"].map { .init($0) } } set { json[optionalObject: "scheduling"] = newValue?.json } }
  }

  public struct Scheduling: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var nodeSelector: StringMap { get { json[map: "nodeSelector"] } set { json[map: "nodeSelector"] = newValue } }
    public var tolerations: [CoreV1.Toleration] { get { json[views: "tolerations"] } set { json[views: "tolerations"] = newValue } }
  }
}
