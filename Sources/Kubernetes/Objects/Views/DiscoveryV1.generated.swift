// Written by schema/generate_views.py from schema/views.txt and schema/types.txt. Do not edit.
// swift-format-ignore-file

public import JSON

public enum DiscoveryV1 {
  public struct Endpoint: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var addresses: [String] { get { json[strings: "addresses", omitsEmpty: false] } set { json[strings: "addresses", omitsEmpty: false] = newValue } }
    public var conditions: DiscoveryV1.EndpointConditions { get { .init(json[object: "conditions"]) } set { json[object: "conditions"] = newValue.json } }
    public var deprecatedTopology: StringMap { get { json[map: "deprecatedTopology"] } set { json[map: "deprecatedTopology"] = newValue } }
    public var hints: DiscoveryV1.EndpointHints? { get { json[optionalObject: "hints"].map { .init($0) } } set { json[optionalObject: "hints"] = newValue?.json } }
    public var hostname: String? { get { json[optionalString: "hostname"] } set { json[optionalString: "hostname"] = newValue } }
    public var nodeName: String? { get { json[optionalString: "nodeName"] } set { json[optionalString: "nodeName"] = newValue } }
    public var targetRef: CoreV1.ObjectReference? { get { json[optionalObject: "targetRef"].map { .init($0) } } set { json[optionalObject: "targetRef"] = newValue?.json } }
    public var zone: String? { get { json[optionalString: "zone"] } set { json[optionalString: "zone"] = newValue } }
  }

  public struct EndpointConditions: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var ready: Bool? { get { json[optionalBool: "ready"] } set { json[optionalBool: "ready"] = newValue } }
    public var serving: Bool? { get { json[optionalBool: "serving"] } set { json[optionalBool: "serving"] = newValue } }
    public var terminating: Bool? { get { json[optionalBool: "terminating"] } set { json[optionalBool: "terminating"] = newValue } }
  }

  public struct EndpointHints: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var forNodes: [DiscoveryV1.ForNode] { get { json[views: "forNodes"] } set { json[views: "forNodes"] = newValue } }
    public var forZones: [DiscoveryV1.ForZone] { get { json[views: "forZones"] } set { json[views: "forZones"] = newValue } }
  }

  public struct EndpointPort: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var appProtocol: String? { get { json[optionalString: "appProtocol"] } set { json[optionalString: "appProtocol"] = newValue } }
    public var name: String? { get { json[optionalString: "name"] } set { json[optionalString: "name"] = newValue } }
    public var port: Int64? { get { json[optionalInt32: "port"] } set { json[optionalInt32: "port"] = newValue } }
    public var `protocol`: String? { get { json[optionalString: "protocol"] } set { json[optionalString: "protocol"] = newValue } }
  }

  public struct EndpointSlice: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var addressType: String { get { json[string: "addressType", omitsEmpty: false] } set { json[string: "addressType", omitsEmpty: false] = newValue } }
    public var apiVersion: String { get { json[string: "apiVersion", omitsEmpty: false] } set { json[string: "apiVersion", omitsEmpty: false] = newValue } }
    public var endpoints: [DiscoveryV1.Endpoint] { get { json[views: "endpoints", omitsEmpty: false] } set { json[views: "endpoints", omitsEmpty: false] = newValue } }
    public var kind: String { get { json[string: "kind", omitsEmpty: false] } set { json[string: "kind", omitsEmpty: false] = newValue } }
    public var metadata: MetaV1.ObjectMeta { get { .init(json[object: "metadata"]) } set { json[object: "metadata"] = newValue.json } }
    public var ports: [DiscoveryV1.EndpointPort] { get { json[views: "ports", omitsEmpty: false] } set { json[views: "ports", omitsEmpty: false] = newValue } }
  }

  public struct ForNode: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var name: String { get { json[string: "name", omitsEmpty: false] } set { json[string: "name", omitsEmpty: false] = newValue } }
  }

  public struct ForZone: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var name: String { get { json[string: "name", omitsEmpty: false] } set { json[string: "name", omitsEmpty: false] = newValue } }
  }
}
