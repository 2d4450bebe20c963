import Base
import JSON

/// Converts HorizontalPodAutoscalers between versions. autoscaling/v1 has only the CPU utilization
/// metric, and stores the other autoscaling/v2 fields in annotations
/// (apis/autoscaling/v1/conversion.go).
enum AutoscalerVersionConverter {
  private static let metricsAnnotation = "autoscaling.alpha.kubernetes.io/metrics"
  private static let behaviorAnnotation = "autoscaling.alpha.kubernetes.io/behavior"
  private static let conditionsAnnotation = "autoscaling.alpha.kubernetes.io/conditions"

  // MARK: - To v1

  static func toV1(_ object: JSONObject) -> JSONObject {
    var result = object
    var additions: [(String, JSONValue)] = []
    if var spec = object["spec"]?.object {
      var others: [JSONValue] = []
      for metric in spec["metrics"]?.array ?? [] {
        if let utilization = cpuUtilization(metric, "target") {
          spec["targetCPUUtilizationPercentage"] = utilization
        } else {
          others.append(metricToV1(metric))
        }
      }
      if !others.isEmpty { additions.append((metricsAnnotation, .array(others))) }
      if let behavior = spec["behavior"], !behavior.isNull {
        additions.append((behaviorAnnotation, behavior))
      }
      spec["metrics"] = nil
      spec["behavior"] = nil
      result["spec"] = .object(spec)
    }
    if var status = object["status"]?.object {
      if let utilization = (status["currentMetrics"]?.array ?? []).lazy
        .compactMap({ cpuUtilization($0, "current") }).first
      {
        status["currentCPUUtilizationPercentage"] = utilization
      }
      if let conditions = status["conditions"], conditions.array?.isEmpty == false {
        additions.append((conditionsAnnotation, conditions))
      }
      status["currentMetrics"] = nil
      status["conditions"] = nil
      // v1 always serializes these fields.
      for counter in ["currentReplicas", "desiredReplicas"] {
        status[counter] = status[counter] ?? 0
      }
      result["status"] = .object(status)
    }
    for (name, value) in additions { result.metadata.annotations[name] = value.text() }
    return result
  }

  /// Returns the CPU utilization percentage from a spec's `target` or a status's `current`.
  private static func cpuUtilization(_ metric: JSONValue, _ side: String) -> JSONValue? {
    guard metric["type"] == "Resource", metric["resource"]?["name"] == "cpu",
      let utilization = metric["resource"]?[side]?["averageUtilization"], !utilization.isNull
    else { return nil }
    return utilization
  }

  private static func metricToV1(_ metric: JSONValue) -> JSONValue {
    guard let (field, source) = metricSource(of: metric) else { return metric }
    let target = source["target"]
    var flat = JSONObject()
    func setIfPresent(_ name: String, _ value: JSONValue?) {
      if let value, !value.isNull { flat[name] = value }
    }
    switch field {
    case "resource", "containerResource":
      setIfPresent("name", source["name"])
      setIfPresent("targetAverageUtilization", target?["averageUtilization"])
      setIfPresent("targetAverageValue", target?["averageValue"])
      setIfPresent("container", source["container"])
    case "pods":
      setIfPresent("metricName", source["metric"]?["name"])
      setIfPresent("selector", source["metric"]?["selector"])
      setIfPresent("targetAverageValue", target?["averageValue"])
    case "object":
      setIfPresent("target", source["describedObject"])
      setIfPresent("metricName", source["metric"]?["name"])
      setIfPresent("targetValue", target?["value"] ?? "0")
      setIfPresent("selector", source["metric"]?["selector"])
      setIfPresent("averageValue", target?["averageValue"])
    case "external":
      setIfPresent("metricName", source["metric"]?["name"])
      setIfPresent("metricSelector", source["metric"]?["selector"])
      setIfPresent("targetValue", target?["value"])
      setIfPresent("targetAverageValue", target?["averageValue"])
    default: return metric
    }
    return ["type": metric["type"] ?? "", field: .object(flat)]
  }

  private static let sources = ["resource", "containerResource", "pods", "object", "external"]

  private static func metricSource(of metric: JSONValue) -> (String, JSONObject)? {
    for field in sources {
      if let source = metric[field]?.object { return (field, source) }
    }
    return nil
  }

  // MARK: - To v2

  static func toV2(_ object: JSONObject) -> JSONObject {
    var result = object
    var metrics: [JSONValue] = []
    var spec = object["spec"]?.object ?? JSONObject()
    if let utilization = spec["targetCPUUtilizationPercentage"], !utilization.isNull {
      metrics.append([
        "type": "Resource",
        "resource": [
          "name": "cpu", "target": ["type": "Utilization", "averageUtilization": utilization],
        ],
      ])
    }
    if case .array(let others)? = annotation(metricsAnnotation, of: object) {
      metrics += others.map(metricToV2)
    }
    spec["targetCPUUtilizationPercentage"] = nil
    if !metrics.isEmpty { spec["metrics"] = .array(metrics) }
    if case .object(let behavior)? = annotation(behaviorAnnotation, of: object) {
      spec["behavior"] = .object(behavior)
    }
    if object["spec"] != nil { result["spec"] = .object(spec) }
    if var status = object["status"]?.object {
      if let utilization = status["currentCPUUtilizationPercentage"], !utilization.isNull {
        status["currentMetrics"] = [
          [
            "type": "Resource",
            "resource": ["name": "cpu", "current": ["averageUtilization": utilization]],
          ]
        ]
      }
      status["currentCPUUtilizationPercentage"] = nil
      if status["currentReplicas"] == 0 { status["currentReplicas"] = nil }
      if case .array(let conditions)? = annotation(conditionsAnnotation, of: object) {
        status["conditions"] = .array(conditions)
      }
      result["status"] = .object(status)
    }
    removeAnnotations(&result)
    return result
  }

  private static func annotation(_ name: String, of object: JSONObject) -> JSONValue? {
    guard let text = object["metadata"]?["annotations"]?[name]?.string else { return nil }
    return try? JSONValue(parsing: Bytes(text), options: JSONOptions(limitsCombiningMarks: true))
  }

  private static func removeAnnotations(_ object: inout JSONObject) {
    guard var meta = object["metadata"]?.object, var annotations = meta["annotations"]?.object
    else { return }
    let before = annotations.count
    for name in [metricsAnnotation, behaviorAnnotation, conditionsAnnotation] {
      annotations[name] = nil
    }
    guard annotations.count < before else { return }
    meta["annotations"] = annotations.isEmpty ? nil : .object(annotations)
    object["metadata"] = .object(meta)
  }

  private static func metricToV2(_ metric: JSONValue) -> JSONValue {
    guard let (field, flat) = metricSource(of: metric) else { return metric }
    var source = JSONObject()
    func metricIdentifier(_ selector: String) -> JSONValue {
      var named = JSONObject([.init(name: "name", value: flat["metricName"] ?? "")])
      if let selector = flat[selector], !selector.isNull { named["selector"] = selector }
      return .object(named)
    }
    switch field {
    case "resource", "containerResource":
      source["name"] = flat["name"] ?? ""
      source["container"] = flat["container"]
      source["target"] = metricTarget(
        ("Utilization", "averageUtilization", flat["targetAverageUtilization"]),
        ("AverageValue", "averageValue", flat["targetAverageValue"]))
    case "pods":
      source["metric"] = metricIdentifier("selector")
      source["target"] = metricTarget(("AverageValue", "averageValue", flat["targetAverageValue"]))
    case "object":
      source["describedObject"] = flat["target"] ?? [:]
      source["metric"] = metricIdentifier("selector")
      source["target"] = metricTarget(
        ("AverageValue", "averageValue", flat["averageValue"]),
        ("Value", "value", flat["targetValue"]))
    case "external":
      source["metric"] = metricIdentifier("metricSelector")
      source["target"] = metricTarget(
        ("Value", "value", flat["targetValue"]),
        ("AverageValue", "averageValue", flat["targetAverageValue"]))
    default: return metric
    }
    return ["type": metric["type"] ?? "", field: .object(source)]
  }

  /// Returns a metric target from the first (target type, field name, value) whose value is set.
  private static func metricTarget(_ choices: (String, String, JSONValue?)...) -> JSONValue {
    for (type, name, value) in choices {
      if let value, !value.isNull { return ["type": .string(type), name: value] }
    }
    return [:]
  }
}
