import JSON
import Objects

/// Says why an autoscaler cannot do its work, as the reason and the text of an event.
struct AutoscalerFailure: Error, Equatable {
  let reason: String
  let message: String

  init(_ reason: String, _ message: String) {
    self.reason = reason
    self.message = message
  }
}

/// A metric of the type `Resource` or `ContainerResource`. Amounts are in thousandths, and so wide
/// that no sum of them overflows.
struct ResourceMetric {
  let resource: String
  /// Nil where all containers of a pod count.
  let container: String?
  let target: Target

  enum Target {
    case utilization(percent: Int64)
    case average(milli: Int64)
  }

  /// Refuses the types that need another source of metrics than the nodes.
  init(_ json: JSONValue) throws(AutoscalerFailure) {
    let type = json["type"]?.string ?? ""
    guard type == "Resource" || type == "ContainerResource" else {
      throw AutoscalerFailure(
        "FailedGet\(type)Metric",
        "metrics of type \(type) are not supported: Keelson scales by the cpu and memory of "
          + "Resource and ContainerResource metrics only")
    }
    let source = json[type == "Resource" ? "resource" : "containerResource"]
    resource = source?["name"]?.string ?? ""
    container = type == "Resource" ? nil : source?["container"]?.string ?? ""
    if let value = Quantity(json: source?["target"]?["averageValue"]), value > .zero {
      target = .average(milli: value.milliValue)
    } else if let percent = source?["target"]?.count("averageUtilization"), percent > 0 {
      target = .utilization(percent: percent)
    } else {
      throw AutoscalerFailure(
        "FailedGet\(type)Metric",
        "invalid resource metric source: neither an average utilization target nor an average "
          + "value (usage) target was set")
    }
  }

  private var type: String { container == nil ? "Resource" : "ContainerResource" }

  /// Names it in conditions and events.
  var title: String {
    switch target {
    case .average: "\(resource) resource"
    case .utilization:
      "\(resource) \(container == nil ? "" : "container ")resource utilization "
        + "(percentage of request)"
    }
  }

  func failure(_ cause: String) -> AutoscalerFailure {
    let measure = if case .average = target { "usage" } else { "utilization" }
    return AutoscalerFailure(
      "FailedGet\(type)Metric", "failed to get \(resource) \(measure): \(cause)")
  }

  /// Nil where the container does not run, or the resource is not measured.
  func amount(of pod: PodUsage) -> Int128? {
    let counted = pod.containers.filter { container == nil || $0.key == container }.values
    guard !counted.isEmpty, resource == "cpu" || resource == "memory" else { return nil }
    return counted.reduce(0) { $0 + Int128((resource == "cpu" ? $1.cpu : $1.memory).milliValue) }
  }

  /// Returns how much a pod requests for the containers that count, sidecars among them.
  func request(of pod: StoredObject) throws(AutoscalerFailure) -> Int128 {
    func request(_ holder: JSONValue?) -> Int128? {
      Quantity(json: holder?["resources"]?["requests"]?[resource]).map {
        Int128(max(0, $0.milliValue))
      }
    }
    let spec = pod.json["spec"]
    if container == nil, let ofPod = request(spec) { return ofPod }
    let sidecars = (spec?["initContainers"]?.array ?? []).filter { $0["restartPolicy"] == "Always" }
    let counted = ((spec?["containers"]?.array ?? []) + sidecars).filter {
      container == nil || $0["name"]?.string == container
    }
    if let container, counted.isEmpty {
      throw failure("container \(container) not found in Pod \(pod.meta.name)")
    }
    if let lacking = counted.first(where: { request($0) == nil }) {
      let name = lacking["name"]?.string ?? ""
      throw failure("missing request for \(resource) in container \(name) of Pod \(pod.meta.name)")
    }
    return counted.compactMap(request).reduce(0, +)
  }

  /// Returns an entry of `status.currentMetrics`.
  func status(averageMilli: Int64, utilization: Int64) -> JSONValue {
    var current = JSONObject()
    var average = Quantity(milli: averageMilli)
    if resource == "memory", average.isWhole {
      average = Quantity(average.value, format: .binarySI)
    }
    current["averageValue"] = .string("\(average)")
    if case .utilization = target { current["averageUtilization"] = .number(utilization) }
    var source = JSONObject()
    source["name"] = .string(resource)
    source["current"] = .object(current)
    source["container"] = container.map(JSONValue.string)
    return [
      "type": .string(type), container == nil ? "resource" : "containerResource": .object(source),
    ]
  }
}
