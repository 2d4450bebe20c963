// Written by schema/generate_views.py from schema/views.txt and schema/types.txt. Do not edit.
// swift-format-ignore-file

public import Base
public import JSON

public enum ResourceV1 {
  public struct AllocatedDeviceStatus: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var conditions: [AnyKind.Condition] { get { json[views: "conditions", omitsEmpty: false] } set { json[views: "conditions", omitsEmpty: false] = newValue } }
    public var data: JSONObject? { get { json[optionalObject: "data"] } set { json[optionalObject: "data"] = newValue } }
    public var device: String { get { json[string: "device", omitsEmpty: false] } set { json[string: "device", omitsEmpty: false] = newValue } }
    public var driver: String { get { json[string: "driver", omitsEmpty: false] } set { json[string: "driver", omitsEmpty: false] = newValue } }
    public var networkData: ResourceV1.NetworkDeviceData? { get { json[optionalObject: "networkData"].map { .init($0) } } set { json[optionalObject: "networkData"] = newValue?.json } }
    public var pool: String { get { json[string: "pool", omitsEmpty: false] } set { json[string: "pool", omitsEmpty: false] = newValue } }
    public var shareID: String? { get { json[optionalString: "shareID"] } set { json[optionalString: "shareID"] = newValue } }
  }

  public struct AllocationResult: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var allocationTimestamp: WallTime? { get { json[time: "allocationTimestamp"] } set { json[time: "allocationTimestamp"] = newValue } }
    public var devices: ResourceV1.DeviceAllocationResult { get { .init(json[object: "devices"]) } set { json[object: "devices"] = newValue.json } }
    public var nodeSelector: CoreV1.NodeSelector? { get { json[optionalObject: "nodeSelector"].map { .init($0) } } set { json[optionalObject: "nodeSelector"] = newValue?.json } }
  }

  public struct CELDeviceSelector: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var expression: String { get { json[string: "expression", omitsEmpty: false] } set { json[string: "expression", omitsEmpty: false] = newValue } }
  }

  public struct CapacityRequirements: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var requests: ResourceList { get { json[resources: "requests"] } set { json[resources: "requests"] = newValue } }
  }

  public struct CounterSet: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var counters: JSONObject? { get { json[optionalObject: "counters"] } set { json[optionalObject: "counters"] = newValue } }
    public var name: String { get { json[string: "name", omitsEmpty: false] } set { json[string: "name", omitsEmpty: false] = newValue } }
  }

  public struct Device: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var allNodes: Bool? { get { json[optionalBool: "allNodes"] } set { json[optionalBool: "allNodes"] = newValue } }
    public var allowMultipleAllocations: Bool? { get { json[optionalBool: "allowMultipleAllocations"] } set { json[optionalBool: "allowMultipleAllocations"] = newValue } }
    public var attributes: JSONObject? { get { json[optionalObject: "attributes"] } set { json[optionalObject: "attributes"] = newValue } }
    public var bindingConditions: [String] { get { json[strings: "bindingConditions"] } set { json[strings: "bindingConditions"] = newValue } }
    public var bindingFailureConditions: [String] { get { json[strings: "bindingFailureConditions"] } set { json[strings: "bindingFailureConditions"] = newValue } }
    public var bindsToNode: Bool? { get { json[optionalBool: "bindsToNode"] } set { json[optionalBool: "bindsToNode"] = newValue } }
    public var capacity: JSONObject? { get { json[optionalObject: "capacity"] } set { json[optionalObject: "capacity"] = newValue } }
    public var consumesCounters: [ResourceV1.DeviceCounterConsumption] { get { json[views: "consumesCounters"] } set { json[views: "consumesCounters"] = newValue } }
    public var name: String { get { json[string: "name", omitsEmpty: false] } set { json[string: "name", omitsEmpty: false] = newValue } }
    public var nodeAllocatableResourceMappings: JSONObject? { get { json[optionalObject: "nodeAllocatableResourceMappings"] } set { json[optionalObject: "nodeAllocatableResourceMappings"] = newValue } }
    public var nodeName: String? { get { json[optionalString: "nodeName"] } set { json[optionalString: "nodeName"] = newValue } }
    public var nodeSelector: CoreV1.NodeSelector? { get { json[optionalObject: "nodeSelector"].map { .init($0) } } set { json[optionalObject: "nodeSelector"] = newValue?.json } }
    public var taints: [ResourceV1.DeviceTaint] { get { json[views: "taints"] } set { json[views: "taints"] = newValue } }
  }

  public struct DeviceAllocationConfiguration: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var opaque: ResourceV1.OpaqueDeviceConfiguration? { get { json[optionalObject: "opaque"].map { .init($0) } } set { json[optionalObject: "opaque"] = newValue?.json } }
    public var requests: [String] { get { json[strings: "requests"] } set { json[strings: "requests"] = newValue } }
    public var source: String { get { json[string: "source", omitsEmpty: false] } set { json[string: "source", omitsEmpty: false] = newValue } }
  }

  public struct DeviceAllocationResult: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var config: [ResourceV1.DeviceAllocationConfiguration] { get { json[views: "config"] } set { json[views: "config"] = newValue } }
    public var results: [ResourceV1.DeviceRequestAllocationResult] { get { json[views: "results"] } set { json[views: "results"] = newValue } }
  }

  public struct DeviceClaim: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var config: [ResourceV1.DeviceClaimConfiguration] { get { json[views: "config"] } set { json[views: "config"] = newValue } }
    public var constraints: [ResourceV1.DeviceConstraint] { get { json[views: "constraints"] } set { json[views: "constraints"] = newValue } }
    public var requests: [ResourceV1.DeviceRequest] { get { json[views: "requests", omitsEmpty: false] } set { json[views: "requests", omitsEmpty: false] = newValue } }
  }

  public struct DeviceClaimConfiguration: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var opaque: ResourceV1.OpaqueDeviceConfiguration? { get { json[optionalObject: "opaque"].map { .init($0) } } set { json[optionalObject: "opaque"] = newValue?.json } }
    public var requests: [String] { get { json[strings: "requests"] } set { json[strings: "requests"] = newValue } }
  }

  public struct DeviceClass: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var apiVersion: String { get { json[string: "apiVersion", omitsEmpty: false] } set { json[string: "apiVersion", omitsEmpty: false] = newValue } }
    public var kind: String { get { json[string: "kind", omitsEmpty: false] } set { json[string: "kind", omitsEmpty: false] = newValue } }
    public var metadata: MetaV1.ObjectMeta { get { .init(json[object: "metadata"]) } set { json[object: "metadata"] = newValue.json } }
    public var spec: ResourceV1.DeviceClassSpec { get { .init(json[object: "spec"]) } set { json[object: "spec"] = newValue.json } }
  }

  public struct DeviceClassConfiguration: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var opaque: ResourceV1.OpaqueDeviceConfiguration? { get { json[optionalObject: "opaque"].map { .init($0) } } set { json[optionalObject: "opaque"] = newValue?.json } }
  }

  public struct DeviceClassSpec: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var config: [ResourceV1.DeviceClassConfiguration] { get { json[views: "config"] } set { json[views: "config"] = newValue } }
    public var extendedResourceName: String? { get { json[optionalString: "extendedResourceName"] } set { json[optionalString: "extendedResourceName"] = newValue } }
    public var selectors: [ResourceV1.DeviceSelector] { get { json[views: "selectors"] } set { json[views: "selectors"] = newValue } }
  }

  public struct DeviceConstraint: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var distinctAttribute: String? { get { json[optionalString: "distinctAttribute"] } set { json[optionalString: "distinctAttribute"] = newValue } }
    public var matchAttribute: String? { get { json[optionalString: "matchAttribute"] } set { json[optionalString: "matchAttribute"] = newValue } }
    public var requests: [String] { get { json[strings: "requests"] } set { json[strings: "requests"] = newValue } }
  }

  public struct DeviceCounterConsumption: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var counterSet: String { get { json[string: "counterSet", omitsEmpty: false] } set { json[string: "counterSet", omitsEmpty: false] = newValue } }
    public var counters: JSONObject? { get { json[optionalObject: "counters"] } set { json[optionalObject: "counters"] = newValue } }
  }

  public struct DeviceRequest: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var exactly: ResourceV1.ExactDeviceRequest? { get { json[optionalObject: "exactly"].map { .init($0) } } set { json[optionalObject: "exactly"] = newValue?.json } }
    public var firstAvailable: [ResourceV1.DeviceSubRequest] { get { json[views: "firstAvailable"] } set { json[views: "firstAvailable"] = newValue } }
    public var name: String { get { json[string: "name", omitsEmpty: false] } set { json[string: "name", omitsEmpty: false] = newValue } }
  }

  public struct DeviceRequestAllocationResult: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var adminAccess: Bool? { get { json[optionalBool: "adminAccess"] } set { json[optionalBool: "adminAccess"] = newValue } }
    public var bindingConditions: [String] { get { json[strings: "bindingConditions"] } set { json[strings: "bindingConditions"] = newValue } }
    public var bindingFailureConditions: [String] { get { json[strings: "bindingFailureConditions"] } set { json[strings: "bindingFailureConditions"] = newValue } }
    public var consumedCapacity: ResourceList { get { json[resources: "consumedCapacity"] } set { json[resources: "consumedCapacity"] = newValue } }
    public var device: String { get { json[string: "device", omitsEmpty: false] } set { json[string: "device", omitsEmpty: false] = newValue } }
    public var driver: String { get { json[string: "driver", omitsEmpty: false] } set { json[string: "driver", omitsEmpty: false] = newValue } }
    public var pool: String { get { json[string: "pool", omitsEmpty: false] } set { json[string: "pool", omitsEmpty: false] = newValue } }
    public var request: String { get { json[string: "request", omitsEmpty: false] } set { json[string: "request", omitsEmpty: false] = newValue } }
    public var shareID: String? { get { json[optionalString: "shareID"] } set { json[optionalString: "shareID"] = newValue } }
    public var tolerations: [ResourceV1.DeviceToleration] { get { json[views: "tolerations"] } set { json[views: "tolerations"] = newValue } }
  }

  public struct DeviceSelector: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var cel: ResourceV1.CELDeviceSelector? { get { json[optionalObject: "cel"].map { .init($0) } } set { json[optionalObject: "cel"] = newValue?.json } }
  }

  public struct DeviceSubRequest: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var allocationMode: String { get { json[string: "allocationMode"] } set { json[string: "allocationMode"] = newValue } }
    public var capacity: ResourceV1.CapacityRequirements? { get { json[optionalObject: "capacity"].map { .init($0) } } set { json[optionalObject: "capacity"] = newValue?.json } }
    public var count: Int64 { get { json[int64: "count"] } set { json[int64: "count"] = newValue } }
    public var deviceClassName: String { get { json[string: "deviceClassName", omitsEmpty: false] } set { json[string: "deviceClassName", omitsEmpty: false] = newValue } }
    public var name: String { get { json[string: "name", omitsEmpty: false] } set { json[string: "name", omitsEmpty: false] = newValue } }
    public var selectors: [ResourceV1.DeviceSelector] { get { json[views: "selectors"] } set { json[views: "selectors"] = newValue } }
    public var tolerations: [ResourceV1.DeviceToleration] { get { json[views: "tolerations"] } set { json[views: "tolerations"] = newValue } }
  }

  public struct DeviceTaint: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var effect: String { get { json[string: "effect", omitsEmpty: false] } set { json[string: "effect", omitsEmpty: false] = newValue } }
    public var key: String { get { json[string: "key", omitsEmpty: false] } set { json[string: "key", omitsEmpty: false] = newValue } }
    public var timeAdded: WallTime? { get { json[time: "timeAdded"] } set { json[time: "timeAdded"] = newValue } }
    public var value: String { get { json[string: "value"] } set { json[string: "value"] = newValue } }
  }

  public struct DeviceToleration: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var effect: String { get { json[string: "effect"] } set { json[string: "effect"] = newValue } }
    public var key: String { get { json[string: "key"] } set { json[string: "key"] = newValue } }
    public var `operator`: String { get { json[string: "operator"] } set { json[string: "operator"] = newValue } }
    public var tolerationSeconds: Int64? { get { json[optionalInt64: "tolerationSeconds"] } set { json[optionalInt64: "tolerationSeconds"] = newValue } }
    public var value: String { get { json[string: "value"] } set { json[string: "value"] = newValue } }
  }

  public struct ExactDeviceRequest: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var adminAccess: Bool? { get { json[optionalBool: "adminAccess"] } set { json[optionalBool: "adminAccess"] = newValue } }
    public var allocationMode: String { get { json[string: "allocationMode"] } set { json[string: "allocationMode"] = newValue } }
    public var capacity: ResourceV1.CapacityRequirements? { get { json[optionalObject: "capacity"].map { .init($0) } } set { json[optionalObject: "capacity"] = newValue?.json } }
    public var count: Int64 { get { json[int64: "count"] } set { json[int64: "count"] = newValue } }
    public var deviceClassName: String { get { json[string: "deviceClassName", omitsEmpty: false] } set { json[string: "deviceClassName", omitsEmpty: false] = newValue } }
    public var selectors: [ResourceV1.DeviceSelector] { get { json[views: "selectors"] } set { json[views: "selectors"] = newValue } }
    public var tolerations: [ResourceV1.DeviceToleration] { get { json[views: "tolerations"] } set { json[views: "tolerations"] = newValue } }
  }

  public struct NetworkDeviceData: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var hardwareAddress: String { get { json[string: "hardwareAddress"] } set { json[string: "hardwareAddress"] = newValue } }
    public var interfaceName: String { get { json[string: "interfaceName"] } set { json[string: "interfaceName"] = newValue } }
    public var ips: [String] { get { json[strings: "ips"] } set { json[strings: "ips"] = newValue } }
  }

  public struct OpaqueDeviceConfiguration: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var driver: String { get { json[string: "driver", omitsEmpty: false] } set { json[string: "driver", omitsEmpty: false] = newValue } }
    public var parameters: JSONObject? { get { json[optionalObject: "parameters"] } set { json[optionalObject: "parameters"] = newValue } }
  }

  public struct ResourceClaim: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var apiVersion: String { get { json[string: "apiVersion", omitsEmpty: false] } set { json[string: "apiVersion", omitsEmpty: false] = newValue } }
    public var kind: String { get { json[string: "kind", omitsEmpty: false] } set { json[string: "kind", omitsEmpty: false] = newValue } }
    public var metadata: MetaV1.ObjectMeta { get { .init(json[object: "metadata"]) } set { json[object: "metadata"] = newValue.json } }
    public var spec: ResourceV1.ResourceClaimSpec { get { .init(json[object: "spec"]) } set { json[object: "spec"] = newValue.json } }
    public var status: ResourceV1.ResourceClaimStatus { get { .init(json[object: "status"]) } set { json[object: "status"] = newValue.json } }
  }

  public struct ResourceClaimConsumerReference: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var apiGroup: String { get { json[string: "apiGroup"] } set { json[string: "apiGroup"] = newValue } }
    public var name: String { get { json[string: "name", omitsEmpty: false] } set { json[string: "name", omitsEmpty: false] = newValue } }
    public var resource: String { get { json[string: "resource", omitsEmpty: false] } set { json[string: "resource", omitsEmpty: false] = newValue } }
    public var uid: String { get { json[string: "uid", omitsEmpty: false] } set { json[string: "uid", omitsEmpty: false] = newValue } }
  }

  public struct ResourceClaimSpec: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var devices: ResourceV1.DeviceClaim { get { .init(json[object: "devices"]) } set { json[object: "devices"] = newValue.json } }
  }

  public struct ResourceClaimStatus: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var allocation: ResourceV1.AllocationResult? { get { json[optionalObject: "allocation"].map { .init($0) } } set { json[optionalObject: "allocation"] = newValue?.json } }
    public var devices: [ResourceV1.AllocatedDeviceStatus] { get { json[views: "devices"] } set { json[views: "devices"] = newValue } }
    public var reservedFor: [ResourceV1.ResourceClaimConsumerReference] { get { json[views: "reservedFor"] } set { json[views: "reservedFor"] = newValue } }
  }

  public struct ResourceClaimTemplate: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var apiVersion: String { get { json[string: "apiVersion", omitsEmpty: false] } set { json[string: "apiVersion", omitsEmpty: false] = newValue } }
    public var kind: String { get { json[string: "kind", omitsEmpty: false] } set { json[string: "kind", omitsEmpty: false] = newValue } }
    public var metadata: MetaV1.ObjectMeta { get { .init(json[object: "metadata"]) } set { json[object: "metadata"] = newValue.json } }
    public var spec: ResourceV1.ResourceClaimTemplateSpec { get { .init(json[object: "spec"]) } set { json[object: "spec"] = newValue.json } }
  }

  public struct ResourceClaimTemplateSpec: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var metadata: MetaV1.ObjectMeta { get { .init(json[object: "metadata"]) } set { json[object: "metadata"] = newValue.json } }
    public var spec: ResourceV1.ResourceClaimSpec { get { .init(json[object: "spec"]) } set { json[object: "spec"] = newValue.json } }
  }

  public struct ResourcePool: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var generation: Int64 { get { json[int64: "generation", omitsEmpty: false] } set { json[int64: "generation", omitsEmpty: false] = newValue } }
    public var name: String { get { json[string: "name", omitsEmpty: false] } set { json[string: "name", omitsEmpty: false] = newValue } }
    public var resourceSliceCount: Int64 { get { json[int64: "resourceSliceCount", omitsEmpty: false] } set { json[int64: "resourceSliceCount", omitsEmpty: false] = newValue } }
  }

  public struct ResourceSlice: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var apiVersion: String { get { json[string: "apiVersion", omitsEmpty: false] } set { json[string: "apiVersion", omitsEmpty: false] = newValue } }
    public var kind: String { get { json[string: "kind", omitsEmpty: false] } set { json[string: "kind", omitsEmpty: false] = newValue } }
    public var metadata: MetaV1.ObjectMeta { get { .init(json[object: "metadata"]) } set { json[object: "metadata"] = newValue.json } }
    public var spec: ResourceV1.ResourceSliceSpec { get { .init(json[object: "spec"]) } set { json[object: "spec"] = newValue.json } }
  }

  public struct ResourceSliceSpec: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var allNodes: Bool? { get { json[optionalBool: "allNodes"] } set { json[optionalBool: "allNodes"] = newValue } }
    public var devices: [ResourceV1.Device] { get { json[views: "devices"] } set { json[views: "devices"] = newValue } }
    public var driver: String { get { json[string: "driver", omitsEmpty: false] } set { json[string: "driver", omitsEmpty: false] = newValue } }
    public var nodeName: String? { get { json[optionalString: "nodeName"] } set { json[optionalString: "nodeName"] = newValue } }
    public var nodeSelector: CoreV1.NodeSelector? { get { json[optionalObject: "nodeSelector"].map { .init($0) } } set { json[optionalObject: "nodeSelector"] = newValue?.json } }
    public var perDeviceNodeSelection: Bool? { get { json[optionalBool: "perDeviceNodeSelection"] } set { json[optionalBool: "perDeviceNodeSelection"] = newValue } }
    public var pool: ResourceV1.ResourcePool { get { .init(json[object: "pool"]) } set { json[object: "pool"] = newValue.json } }
    public var sharedCounters: [ResourceV1.CounterSet] { get { json[views: "sharedCounters"] } set { json[views: "sharedCounters"] = newValue } }
  }
}
