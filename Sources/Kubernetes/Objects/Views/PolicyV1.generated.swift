// Written by schema/generate_views.py from schema/views.txt and schema/types.txt. Do not edit.
// swift-format-ignore-file

public import JSON

public enum PolicyV1 {
  public struct PodDisruptionBudget: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var apiVersion: String { get { json[string: "apiVersion", omitsEmpty: false] } set { json[string: "apiVersion", omitsEmpty: false] = newValue } }
    public var kind: String { get { json[string: "kind", omitsEmpty: false] } set { json[string: "kind", omitsEmpty: false] = newValue } }
    public var metadata: MetaV1.ObjectMeta { get { .init(json[object: "metadata"]) } set { json[object: "metadata"] = newValue.json } }
    public var spec: PolicyV1.PodDisruptionBudgetSpec { get { .init(json[object: "spec"]) } set { json[object: "spec"] = newValue.json } }
    public var status: PolicyV1.PodDisruptionBudgetStatus { get { .init(json[object: "status"]) } set { json[object: "status"] = newValue.json } }
  }

  public struct PodDisruptionBudgetSpec: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var maxUnavailable: IntOrString? { get { json[intOrString: "maxUnavailable"] } set { json[intOrString: "maxUnavailable"] = newValue } }
    public var minAvailable: IntOrString? { get { json[intOrString: "minAvailable"] } set { json[intOrString: "minAvailable"] = newValue } }
    public var selector: MetaV1.LabelSelector? { get { json[optionalObject: "selector"].map { .init($0) } } set { json[optionalObject: "selector"] = newValue?.json } }
    public var unhealthyPodEvictionPolicy: String? { get { json[optionalString: "unhealthyPodEvictionPolicy"] } set { json[optionalString: "unhealthyPodEvictionPolicy"] = newValue } }
  }

  public struct PodDisruptionBudgetStatus: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var conditions: [AnyKind.Condition] { get { json[views: "conditions"] } set { json[views: "conditions"] = newValue } }
    public var currentHealthy: Int64 { get { json[int32: "currentHealthy", omitsEmpty: false] } set { json[int32: "currentHealthy", omitsEmpty: false] = newValue } }
    public var desiredHealthy: Int64 { get { json[int32: "desiredHealthy", omitsEmpty: false] } set { json[int32: "desiredHealthy", omitsEmpty: false] = newValue } }
    public var disruptedPods: JSONObject? { get { json[optionalObject: "disruptedPods"] } set { json[optionalObject: "disruptedPods"] = newValue } }
    public var disruptionsAllowed: Int64 { get { json[int32: "disruptionsAllowed", omitsEmpty: false] } set { json[int32: "disruptionsAllowed", omitsEmpty: false] = newValue } }
    public var expectedPods: Int64 { get { json[int32: "expectedPods", omitsEmpty: false] } set { json[int32: "expectedPods", omitsEmpty: false] = newValue } }
    public var observedGeneration: Int64 { get { json[int64: "observedGeneration"] } set { json[int64: "observedGeneration"] = newValue } }
  }
}
