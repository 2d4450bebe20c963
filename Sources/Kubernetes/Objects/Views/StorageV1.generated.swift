// Written by schema/generate_views.py from schema/views.txt and schema/types.txt. Do not edit.
// swift-format-ignore-file

public import JSON

public enum StorageV1 {
  public struct StorageClass: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var allowVolumeExpansion: Bool? { get { json[optionalBool: "allowVolumeExpansion"] } set { json[optionalBool: "allowVolumeExpansion"] = newValue } }
    public var allowedTopologies: [CoreV1.TopologySelectorTerm] { get { json[views: "allowedTopologies"] } set { json[views: "allowedTopologies"] = newValue } }
    public var apiVersion: String { get { json[string: "apiVersion", omitsEmpty: false] } set { json[string: "apiVersion", omitsEmpty: false] = newValue } }
    public var kind: String { get { json[string: "kind", omitsEmpty: false] } set { json[string: "kind", omitsEmpty: false] = newValue } }
    public var metadata: MetaV1.ObjectMeta { get { .init(json[object: "metadata"]) } set { json[object: "metadata"] = newValue.json } }
    public var mountOptions: [String] { get { json[strings: "mountOptions"] } set { json[strings: "mountOptions"] = newValue } }
    public var parameters: StringMap { get { json[map: "parameters"] } set { json[map: "parameters"] = newValue } }
    public var provisioner: String { get { json[string: "provisioner", omitsEmpty: false] } set { json[string: "provisioner", omitsEmpty: false] = newValue } }
    public var reclaimPolicy: String? { get { json[optionalString: "reclaimPolicy"] } set { json[optionalString: "reclaimPolicy"] = newValue } }
    public var volumeBindingMode: String? { get { json[optionalString: "volumeBindingMode"] } set { json[optionalString: "volumeBindingMode"] = newValue } }
  }
}
