import JSON
import Objects

/// The reason and message of an Event that reports why an autoscaler failed.
struct AutoscalerFailure: Error, Equatable {
  let reason: String
  let message: String

  init(_ reason: String, _ message: String) { (self.reason, self.message) = (reason, message) }
}

/// A metric of the type `Resource` or `ContainerResource`. Amounts are in thousandths, and 128 bits
/// wide so that sums cannot overflow.
struct ResourceMetric {
  let resource: String
  /// The container whose usage is measured, or nil for all containers of a pod.
  let container: String?
  let target: Target

  enum Target {
    case utilization(percent: Int64)
    case average(milli: Int64)
  }

  init(_ metric: AutoscalingV2.MetricSpec) throws(AutoscalerFailure) {
    let type = metric.type
    guard type == "Resource" || type == "ContainerResource" else {
      throw AutoscalerFailure("FailedGet\(type)Metric", "the metric of type \(type) has no source")
    }
    let (ofPod, ofContainer) = (metric.resource ?? .empty, metric.containerResource ?? .empty)
    resource = type == "Resource" ? ofPod.name : ofContainer.name
    container = type == "Resource" ? nil : ofContainer.container
    let metricTarget = type == "Resource" ? ofPod.target : ofContainer.target
    if let value = metricTarget.averageValue, value > .zero {
      target = .average(milli: value.milliValue)
    } else if let percent = metricTarget.averageUtilization, percent > 0 {
      target = .utilization(percent: percent)
    } else {
      throw AutoscalerFailure(
        "FailedGet\(type)Metric",
        "invalid resource metric source: neither an average utilization target nor an average "
          + "value (usage) target was set")
    }
  }

  private var type: String { container == nil ? "Resource" : "ContainerResource" }

  /// The metric's name in conditions and events.
  var title: String {
    switch target {
    case .average: "\(resource) resource"
    case .utilization:
      "\(resource) \(container == nil ? "" : "container ")resource utilization "
        + "(percentage of request)"
    }
  }

  func makeFetchFailure(_ cause: String) -> AutoscalerFailure {
    let measure = if case .average = target { "usage" } else { "utilization" }
    return AutoscalerFailure(
      "FailedGet\(type)Metric", "failed to get \(resource) \(measure): \(cause)")
  }

  /// Returns a pod's usage, or nil if the container is not running or the resource is not measured.
  func resourceUsage(of pod: PodUsage) -> Int128? {
    let counted = pod.containers.filter { container == nil || $0.key == container }.values
    guard !counted.isEmpty, resource == "cpu" || resource == "memory" else { return nil }
    return counted.reduce(0) { $0 + Int128((resource == "cpu" ? $1.cpu : $1.memory).milliValue) }
  }

  /// Returns the total request of a pod's relevant containers, including sidecars.
  func totalResourceRequest(of pod: StoredObject) throws(AutoscalerFailure) -> Int128 {
    func request(_ resources: CoreV1.ResourceRequirements) -> Int128? {
      resources.requests[resource].map { Int128(max(0, $0.milliValue)) }
    }
    let spec = CoreV1.Pod(pod).spec
    if container == nil, let ofPod = spec.resources.flatMap(request) { return ofPod }
    let counted = (spec.containers + spec.sidecars).filter {
      container == nil || $0.name == container
    }
    if let container, counted.isEmpty {
      throw makeFetchFailure("container \(container) not found in Pod \(pod.meta.name)")
    }
    if let name = counted.first(where: { request($0.resources) == nil })?.name {
      throw makeFetchFailure(
        "missing request for \(resource) in container \(name) of Pod \(pod.meta.name)")
    }
    return counted.map(\.resources).compactMap(request).reduce(0, +)
  }

  /// Returns an entry of `status.currentMetrics`.
  func metricStatus(averageMilli: Int64, utilization: Int64) -> AutoscalingV2.MetricStatus {
    var average = Quantity(milli: averageMilli)
    if resource == "memory", average.isInteger {
      average = Quantity(average.value, format: .binarySI)
    }
    var current = AutoscalingV2.MetricValueStatus { $0.averageValue = average }
    if case .utilization = target { current.averageUtilization = utilization }
    var status = AutoscalingV2.MetricStatus { $0.type = type }
    if let container {
      status.containerResource = .init {
        ($0.name, $0.current, $0.container) = (resource, current, container)
      }
    } else {
      status.resource = .init { ($0.name, $0.current) = (resource, current) }
    }
    return status
  }
}
