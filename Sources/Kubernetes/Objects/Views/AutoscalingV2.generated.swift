// Written by schema/generate_views.py from schema/views.txt and schema/types.txt. Do not edit.
// swift-format-ignore-file

public import Base
public import JSON

public enum AutoscalingV2 {
  public struct ContainerResourceMetricSource: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var container: String { get { json[string: "container", omitsEmpty: false] } set { json[string: "container", omitsEmpty: false] = newValue } }
    public var name: String { get { json[string: "name", omitsEmpty: false] } set { json[string: "name", omitsEmpty: false] = newValue } }
    public var target: AutoscalingV2.MetricTarget { get { .init(json[object: "target"]) } set { json[object: "target"] = newValue.json } }
  }

  public struct ContainerResourceMetricStatus: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var container: String { get { json[string: "container", omitsEmpty: false] } set { json[string: "container", omitsEmpty: false] = newValue } }
    public var current: AutoscalingV2.MetricValueStatus { get { .init(json[object: "current"]) } set { json[object: "current"] = newValue.json } }
    public var name: String { get { json[string: "name", omitsEmpty: false] } set { json[string: "name", omitsEmpty: false] = newValue } }
  }

  public struct CrossVersionObjectReference: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var apiVersion: String { get { json[string: "apiVersion"] } set { json[string: "apiVersion"] = newValue } }
    public var kind: String { get { json[string: "kind", omitsEmpty: false] } set { json[string: "kind", omitsEmpty: false] = newValue } }
    public var name: String { get { json[string: "name", omitsEmpty: false] } set { json[string: "name", omitsEmpty: false] = newValue } }
  }

  public struct ExternalMetricSource: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var metric: AutoscalingV2.MetricIdentifier { get { .init(json[object: "metric"]) } set { json[object: "metric"] = newValue.json } }
    public var target: AutoscalingV2.MetricTarget { get { .init(json[object: "target"]) } set { json[object: "target"] = newValue.json } }
  }

  public struct ExternalMetricStatus: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var current: AutoscalingV2.MetricValueStatus { get { .init(json[object: "current"]) } set { json[object: "current"] = newValue.json } }
    public var metric: AutoscalingV2.MetricIdentifier { get { .init(json[object: "metric"]) } set { json[object: "metric"] = newValue.json } }
  }

  public struct HPAScalingPolicy: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var periodSeconds: Int64 { get { json[int32: "periodSeconds", omitsEmpty: false] } set { json[int32: "periodSeconds", omitsEmpty: false] = newValue } }
    public var type: String { get { json[string: "type", omitsEmpty: false] } set { json[string: "type", omitsEmpty: false] = newValue } }
    public var value: Int64 { get { json[int32: "value", omitsEmpty: false] } set { json[int32: "value", omitsEmpty: false] = newValue } }
  }

  public struct HPAScalingRules: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var policies: [AutoscalingV2.HPAScalingPolicy] { get { json[views: "policies"] } set { json[views: "policies"] = newValue } }
    public var selectPolicy: String? { get { json[optionalString: "selectPolicy"] } set { json[optionalString: "selectPolicy"] = newValue } }
    public var stabilizationWindowSeconds: Int64? { get { json[optionalInt32: "stabilizationWindowSeconds"] } set { json[optionalInt32: "stabilizationWindowSeconds"] = newValue } }
    public var tolerance: Quantity? { get { json[quantity: "tolerance"] } set { json[quantity: "tolerance"] = newValue } }
  }

  public struct HorizontalPodAutoscaler: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var apiVersion: String { get { json[string: "apiVersion", omitsEmpty: false] } set { json[string: "apiVersion", omitsEmpty: false] = newValue } }
    public var kind: String { get { json[string: "kind", omitsEmpty: false] } set { json[string: "kind", omitsEmpty: false] = newValue } }
    public var metadata: MetaV1.ObjectMeta { get { .init(json[object: "metadata"]) } set { json[object: "metadata"] = newValue.json } }
    public var spec: AutoscalingV2.HorizontalPodAutoscalerSpec { get { .init(json[object: "spec"]) } set { json[object: "spec"] = newValue.json } }
    public var status: AutoscalingV2.HorizontalPodAutoscalerStatus { get { .init(json[object: "status"]) } set { json[object: "status"] = newValue.json } }
  }

  public struct HorizontalPodAutoscalerBehavior: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var scaleDown: AutoscalingV2.HPAScalingRules? { get { json[optionalObject: "scaleDown"].map { .init($0) } } set { json[optionalObject: "scaleDown"] = newValue?.json } }
    public var scaleUp: AutoscalingV2.HPAScalingRules? { get { json[optionalObject: "scaleUp"].map { .init($0) } } set { json[optionalObject: "scaleUp"] = newValue?.json } }
  }

  public struct HorizontalPodAutoscalerSpec: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var behavior: AutoscalingV2.HorizontalPodAutoscalerBehavior? { get { json[optionalObject: "behavior"].map { .init($0) } } set { json[optionalObject: "behavior"] = newValue?.json } }
    public var maxReplicas: Int64 { get { json[int32: "maxReplicas", omitsEmpty: false] } set { json[int32: "maxReplicas", omitsEmpty: false] = newValue } }
    public var metrics: [AutoscalingV2.MetricSpec] { get { json[views: "metrics"] } set { json[views: "metrics"] = newValue } }
    public var minReplicas: Int64? { get { json[optionalInt32: "minReplicas"] } set { json[optionalInt32: "minReplicas"] = newValue } }
    public var scaleTargetRef: AutoscalingV2.CrossVersionObjectReference { get { .init(json[object: "scaleTargetRef"]) } set { json[object: "scaleTargetRef"] = newValue.json } }
  }

  public struct HorizontalPodAutoscalerStatus: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var conditions: [AnyKind.Condition] { get { json[views: "conditions"] } set { json[views: "conditions"] = newValue } }
    public var currentMetrics: [AutoscalingV2.MetricStatus] { get { json[views: "currentMetrics", omitsEmpty: false] } set { json[views: "currentMetrics", omitsEmpty: false] = newValue } }
    public var currentReplicas: Int64 { get { json[int32: "currentReplicas"] } set { json[int32: "currentReplicas"] = newValue } }
    public var desiredReplicas: Int64 { get { json[int32: "desiredReplicas", omitsEmpty: false] } set { json[int32: "desiredReplicas", omitsEmpty: false] = newValue } }
    public var lastScaleTime: WallTime? { get { json[time: "lastScaleTime"] } set { json[time: "lastScaleTime"] = newValue } }
    public var observedGeneration: Int64? { get { json[optionalInt64: "observedGeneration"] } set { json[optionalInt64: "observedGeneration"] = newValue } }
  }

  public struct MetricIdentifier: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var name: String { get { json[string: "name", omitsEmpty: false] } set { json[string: "name", omitsEmpty: false] = newValue } }
    public var selector: MetaV1.LabelSelector? { get { json[optionalObject: "selector"].map { .init($0) } } set { json[optionalObject: "selector"] = newValue?.json } }
  }

  public struct MetricSpec: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var containerResource: AutoscalingV2.ContainerResourceMetricSource? { get { json[optionalObject: "containerResource"].map { .init($0) } } set { json[optionalObject: "containerResource"] = newValue?.json } }
    public var external: AutoscalingV2.ExternalMetricSource? { get { json[optionalObject: "external"].map { .init($0) } } set { json[optionalObject: "external"] = newValue?.json } }
    public var object: AutoscalingV2.ObjectMetricSource? { get { json[optionalObject: "object"].map { .init($0) } } set { json[optionalObject: "object"] = newValue?.json } }
    public var pods: AutoscalingV2.PodsMetricSource? { get { json[optionalObject: "pods"].map { .init($0) } } set { json[optionalObject: "pods"] = newValue?.json } }
    public var resource: AutoscalingV2.ResourceMetricSource? { get { json[optionalObject: "resource"].map { .init($0) } } set { json[optionalObject: "resource"] = newValue?.json } }
    public var type: String { get { json[string: "type", omitsEmpty: false] } set { json[string: "type", omitsEmpty: false] = newValue } }
  }

  public struct MetricStatus: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var containerResource: AutoscalingV2.ContainerResourceMetricStatus? { get { json[optionalObject: "containerResource"].map { .init($0) } } set { json[optionalObject: "containerResource"] = newValue?.json } }
    public var external: AutoscalingV2.ExternalMetricStatus? { get { json[optionalObject: "external"].map { .init($0) } } set { json[optionalObject: "external"] = newValue?.json } }
    public var object: AutoscalingV2.ObjectMetricStatus? { get { json[optionalObject: "object"].map { .init($0) } } set { json[optionalObject: "object"] = newValue?.json } }
    public var pods: AutoscalingV2.PodsMetricStatus? { get { json[optionalObject: "pods"].map { .init($0) } } set { json[optionalObject: "pods"] = newValue?.json } }
    public var resource: AutoscalingV2.ResourceMetricStatus? { get { json[optionalObject: "resource"].map { .init($0) } } set { json[optionalObject: "resource"] = newValue?.json } }
    public var type: String { get { json[string: "type", omitsEmpty: false] } set { json[string: "type", omitsEmpty: false] = newValue } }
  }

  public struct MetricTarget: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var averageUtilization: Int64? { get { json[optionalInt32: "averageUtilization"] } set { json[optionalInt32: "averageUtilization"] = newValue } }
    public var averageValue: Quantity? { get { json[quantity: "averageValue"] } set { json[quantity: "averageValue"] = newValue } }
    public var type: String { get { json[string: "type", omitsEmpty: false] } set { json[string: "type", omitsEmpty: false] = newValue } }
    public var value: Quantity? { get { json[quantity: "value"] } set { json[quantity: "value"] = newValue } }
  }

  public struct MetricValueStatus: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var averageUtilization: Int64? { get { json[optionalInt32: "averageUtilization"] } set { json[optionalInt32: "averageUtilization"] = newValue } }
    public var averageValue: Quantity? { get { json[quantity: "averageValue"] } set { json[quantity: "averageValue"] = newValue } }
    public var value: Quantity? { get { json[quantity: "value"] } set { json[quantity: "value"] = newValue } }
  }

  public struct ObjectMetricSource: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var describedObject: AutoscalingV2.CrossVersionObjectReference { get { .init(json[object: "describedObject"]) } set { json[object: "describedObject"] = newValue.json } }
    public var metric: AutoscalingV2.MetricIdentifier { get { .init(json[object: "metric"]) } set { json[object: "metric"] = newValue.json } }
    public var target: AutoscalingV2.MetricTarget { get { .init(json[object: "target"]) } set { json[object: "target"] = newValue.json } }
  }

  public struct ObjectMetricStatus: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var current: AutoscalingV2.MetricValueStatus { get { .init(json[object: "current"]) } set { json[object: "current"] = newValue.json } }
    public var describedObject: AutoscalingV2.CrossVersionObjectReference { get { .init(json[object: "describedObject"]) } set { json[object: "describedObject"] = newValue.json } }
    public var metric: AutoscalingV2.MetricIdentifier { get { .init(json[object: "metric"]) } set { json[object: "metric"] = newValue.json } }
  }

  public struct PodsMetricSource: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var metric: AutoscalingV2.MetricIdentifier { get { .init(json[object: "metric"]) } set { json[object: "metric"] = newValue.json } }
    public var target: AutoscalingV2.MetricTarget { get { .init(json[object: "target"]) } set { json[object: "target"] = newValue.json } }
  }

  public struct PodsMetricStatus: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var current: AutoscalingV2.MetricValueStatus { get { .init(json[object: "current"]) } set { json[object: "current"] = newValue.json } }
    public var metric: AutoscalingV2.MetricIdentifier { get { .init(json[object: "metric"]) } set { json[object: "metric"] = newValue.json } }
  }

  public struct ResourceMetricSource: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var name: String { get { json[string: "name", omitsEmpty: false] } set { json[string: "name", omitsEmpty: false] = newValue } }
    public var target: AutoscalingV2.MetricTarget { get { .init(json[object: "target"]) } set { json[object: "target"] = newValue.json } }
  }

  public struct ResourceMetricStatus: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var current: AutoscalingV2.MetricValueStatus { get { .init(json[object: "current"]) } set { json[object: "current"] = newValue.json } }
    public var name: String { get { json[string: "name", omitsEmpty: false] } set { json[string: "name", omitsEmpty: false] = newValue } }
  }
}
