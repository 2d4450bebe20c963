// Written by schema/generate_views.py from schema/views.txt and schema/types.txt. Do not edit.
// swift-format-ignore-file

public import Base
public import JSON

public enum StorageV1 {
  public struct CSIDriver: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var apiVersion: String { get { json[string: "apiVersion", omitsEmpty: false] } set { json[string: "apiVersion", omitsEmpty: false] = newValue } }
    public var kind: String { get { json[string: "kind", omitsEmpty: false] } set { json[string: "kind", omitsEmpty: false] = newValue } }
    public var metadata: MetaV1.ObjectMeta { get { .init(json[object: "metadata"]) } set { json[object: "metadata"] = newValue.json } }
    public var spec: StorageV1.CSIDriverSpec { get { .init(json[object: "spec"]) } set { json[object: "spec"] = newValue.json } }
  }

  public struct CSIDriverSpec: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var attachRequired: Bool? { get { json[optionalBool: "attachRequired"] } set { json[optionalBool: "attachRequired"] = newValue } }
    public var fsGroupPolicy: String? { get { json[optionalString: "fsGroupPolicy"] } set { json[optionalString: "fsGroupPolicy"] = newValue } }
    public var nodeAllocatableUpdatePeriodSeconds: Int64? { get { json[optionalInt64: "nodeAllocatableUpdatePeriodSeconds"] } set { json[optionalInt64: "nodeAllocatableUpdatePeriodSeconds"] = newValue } }
    public var podInfoOnMount: Bool? { get { json[optionalBool: "podInfoOnMount"] } set { json[optionalBool: "podInfoOnMount"] = newValue } }
    public var preventPodSchedulingIfMissing: Bool? { get { json[optionalBool: "preventPodSchedulingIfMissing"] } set { json[optionalBool: "preventPodSchedulingIfMissing"] = newValue } }
    public var requiresRepublish: Bool? { get { json[optionalBool: "requiresRepublish"] } set { json[optionalBool: "requiresRepublish"] = newValue } }
    public var seLinuxMount: Bool? { get { json[optionalBool: "seLinuxMount"] } set { json[optionalBool: "seLinuxMount"] = newValue } }
    public var serviceAccountTokenInSecrets: Bool? { get { json[optionalBool: "serviceAccountTokenInSecrets"] } set { json[optionalBool: "serviceAccountTokenInSecrets"] = newValue } }
    public var storageCapacity: Bool? { get { json[optionalBool: "storageCapacity"] } set { json[optionalBool: "storageCapacity"] = newValue } }
    public var tokenRequests: [StorageV1.TokenRequest] { get { json[views: "tokenRequests"] } set { json[views: "tokenRequests"] = newValue } }
    public var volumeLifecycleModes: [String] { get { json[strings: "volumeLifecycleModes"] } set { json[strings: "volumeLifecycleModes"] = newValue } }
  }

  public struct CSINode: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var apiVersion: String { get { json[string: "apiVersion", omitsEmpty: false] } set { json[string: "apiVersion", omitsEmpty: false] = newValue } }
    public var kind: String { get { json[string: "kind", omitsEmpty: false] } set { json[string: "kind", omitsEmpty: false] = newValue } }
    public var metadata: MetaV1.ObjectMeta { get { .init(json[object: "metadata"]) } set { json[object: "metadata"] = newValue.json } }
    public var spec: StorageV1.CSINodeSpec { get { .init(json[object: "spec"]) } set { json[object: "spec"] = newValue.json } }
  }

  public struct CSINodeDriver: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var allocatable: StorageV1.VolumeNodeResources? { get { json[optionalObject: "allocatable"].map { .init($0) } } set { json[optionalObject: "allocatable"] = newValue?.json } }
    public var name: String { get { json[string: "name", omitsEmpty: false] } set { json[string: "name", omitsEmpty: false] = newValue } }
    public var nodeID: String { get { json[string: "nodeID", omitsEmpty: false] } set { json[string: "nodeID", omitsEmpty: false] = newValue } }
    public var topologyKeys: [String] { get { json[strings: "topologyKeys", omitsEmpty: false] } set { json[strings: "topologyKeys", omitsEmpty: false] = newValue } }
  }

  public struct CSINodeSpec: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var drivers: [StorageV1.CSINodeDriver] { get { json[views: "drivers", omitsEmpty: false] } set { json[views: "drivers", omitsEmpty: false] = newValue } }
  }

  public struct CSIStorageCapacity: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var apiVersion: String { get { json[string: "apiVersion", omitsEmpty: false] } set { json[string: "apiVersion", omitsEmpty: false] = newValue } }
    public var capacity: Quantity? { get { json[quantity: "capacity"] } set { json[quantity: "capacity"] = newValue } }
    public var kind: String { get { json[string: "kind", omitsEmpty: false] } set { json[string: "kind", omitsEmpty: false] = newValue } }
    public var maximumVolumeSize: Quantity? { get { json[quantity: "maximumVolumeSize"] } set { json[quantity: "maximumVolumeSize"] = newValue } }
    public var metadata: MetaV1.ObjectMeta { get { .init(json[object: "metadata"]) } set { json[object: "metadata"] = newValue.json } }
    public var nodeTopology: MetaV1.LabelSelector? { get { json[optionalObject: "nodeTopology"].map { .init($0) } } set { json[optionalObject: "nodeTopology"] = newValue?.json } }
    public var storageClassName: String { get { json[string: "storageClassName", omitsEmpty: false] } set { json[string: "storageClassName", omitsEmpty: false] = newValue } }
  }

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

  public struct TokenRequest: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var audience: String { get { json[string: "audience", omitsEmpty: false] } set { json[string: "audience", omitsEmpty: false] = newValue } }
    public var expirationSeconds: Int64? { get { json[optionalInt64: "expirationSeconds"] } set { json[optionalInt64: "expirationSeconds"] = newValue } }
  }

  public struct VolumeAttachment: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var apiVersion: String { get { json[string: "apiVersion", omitsEmpty: false] } set { json[string: "apiVersion", omitsEmpty: false] = newValue } }
    public var kind: String { get { json[string: "kind", omitsEmpty: false] } set { json[string: "kind", omitsEmpty: false] = newValue } }
    public var metadata: MetaV1.ObjectMeta { get { .init(json[object: "metadata"]) } set { json[object: "metadata"] = newValue.json } }
    public var spec: StorageV1.VolumeAttachmentSpec { get { .init(json[object: "spec"]) } set { json[object: "spec"] = newValue.json } }
    public var status: StorageV1.VolumeAttachmentStatus { get { .init(json[object: "status"]) } set { json[object: "status"] = newValue.json } }
  }

  public struct VolumeAttachmentSource: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var inlineVolumeSpec: CoreV1.PersistentVolumeSpec? { get { json[optionalObject: "inlineVolumeSpec"].map { .init($0) } } set { json[optionalObject: "inlineVolumeSpec"] = newValue?.json } }
    public var persistentVolumeName: String? { get { json[optionalString: "persistentVolumeName"] } set { json[optionalString: "persistentVolumeName"] = newValue } }
  }

  public struct VolumeAttachmentSpec: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var attacher: String { get { json[string: "attacher", omitsEmpty: false] } set { json[string: "attacher", omitsEmpty: false] = newValue } }
    public var nodeName: String { get { json[string: "nodeName", omitsEmpty: false] } set { json[string: "nodeName", omitsEmpty: false] = newValue } }
    public var source: StorageV1.VolumeAttachmentSource { get { .init(json[object: "source"]) } set { json[object: "source"] = newValue.json } }
  }

  public struct VolumeAttachmentStatus: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var attachError: StorageV1.VolumeError? { get { json[optionalObject: "attachError"].map { .init($0) } } set { json[optionalObject: "attachError"] = newValue?.json } }
    public var attached: Bool { get { json[bool: "attached", omitsEmpty: false] } set { json[bool: "attached", omitsEmpty: false] = newValue } }
    public var attachmentMetadata: StringMap { get { json[map: "attachmentMetadata"] } set { json[map: "attachmentMetadata"] = newValue } }
    public var detachError: StorageV1.VolumeError? { get { json[optionalObject: "detachError"].map { .init($0) } } set { json[optionalObject: "detachError"] = newValue?.json } }
  }

  public struct VolumeError: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var errorCode: Int64? { get { json[optionalInt32: "errorCode"] } set { json[optionalInt32: "errorCode"] = newValue } }
    public var message: String { get { json[string: "message"] } set { json[string: "message"] = newValue } }
    public var time: WallTime? { get { json[time: "time"] } set { json[time: "time"] = newValue } }
  }

  public struct VolumeNodeResources: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var count: Int64? { get { json[optionalInt32: "count"] } set { json[optionalInt32: "count"] = newValue } }
  }
}
