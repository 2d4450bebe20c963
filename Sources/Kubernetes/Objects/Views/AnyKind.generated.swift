// Written by schema/generate_views.py from schema/views.txt and schema/types.txt. Do not edit.
// swift-format-ignore-file

public import Base
public import JSON

public enum AnyKind {
  public struct Condition: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var lastHeartbeatTime: WallTime? { get { json[time: "lastHeartbeatTime"] } set { json[time: "lastHeartbeatTime"] = newValue } }
    public var lastProbeTime: WallTime? { get { json[time: "lastProbeTime"] } set { json[time: "lastProbeTime"] = newValue } }
    public var lastTransitionTime: WallTime? { get { json[time: "lastTransitionTime"] } set { json[time: "lastTransitionTime"] = newValue } }
    public var lastUpdateTime: WallTime? { get { json[time: "lastUpdateTime"] } set { json[time: "lastUpdateTime"] = newValue } }
    public var message: String { get { json[string: "message"] } set { json[string: "message"] = newValue } }
    public var observedGeneration: Int64 { get { json[int64: "observedGeneration"] } set { json[int64: "observedGeneration"] = newValue } }
    public var reason: String { get { json[string: "reason"] } set { json[string: "reason"] = newValue } }
    public var status: String { get { json[string: "status", omitsEmpty: false] } set { json[string: "status", omitsEmpty: false] = newValue } }
    public var type: String { get { json[string: "type", omitsEmpty: false] } set { json[string: "type", omitsEmpty: false] = newValue } }
  }

  public struct Object: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var apiVersion: String { get { json[string: "apiVersion"] } set { json[string: "apiVersion"] = newValue } }
    public var kind: String { get { json[string: "kind"] } set { json[string: "kind"] = newValue } }
    public var metadata: MetaV1.ObjectMeta { get { .init(json[object: "metadata"]) } set { json[object: "metadata"] = newValue.json } }
    public var status: AnyKind.Status { get { .init(json[object: "status"]) } set { json[object: "status"] = newValue.json } }
  }

  public struct Status: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var collisionCount: Int64? { get { json[optionalInt32: "collisionCount"] } set { json[optionalInt32: "collisionCount"] = newValue } }
    public var conditions: [AnyKind.Condition] { get { json[views: "conditions"] } set { json[views: "conditions"] = newValue } }
    public var observedGeneration: Int64 { get { json[int64: "observedGeneration"] } set { json[int64: "observedGeneration"] = newValue } }
    public var replicas: Int64 { get { json[int32: "replicas"] } set { json[int32: "replicas"] = newValue } }
  }

  public struct Workload: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var metadata: MetaV1.ObjectMeta { get { .init(json[object: "metadata"]) } set { json[object: "metadata"] = newValue.json } }
    public var spec: AnyKind.WorkloadSpec { get { .init(json[object: "spec"]) } set { json[object: "spec"] = newValue.json } }
    public var status: AnyKind.Status { get { .init(json[object: "status"]) } set { json[object: "status"] = newValue.json } }
  }

  public struct WorkloadSpec: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var minReadySeconds: Int64 { get { json[int32: "minReadySeconds"] } set { json[int32: "minReadySeconds"] = newValue } }
    public var replicas: Int64? { get { json[optionalInt32: "replicas"] } set { json[optionalInt32: "replicas"] = newValue } }
    public var revisionHistoryLimit: Int64? { get { json[optionalInt32: "revisionHistoryLimit"] } set { json[optionalInt32: "revisionHistoryLimit"] = newValue } }
    public var template: CoreV1.PodTemplateSpec { get { .init(json[object: "template"]) } set { json[object: "template"] = newValue.json } }
  }
}
