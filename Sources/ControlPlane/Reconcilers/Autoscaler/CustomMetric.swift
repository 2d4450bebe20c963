import Objects
import ReconcilerKit

/// A metric of the type `Pods`, `Object` or `External`.
struct CustomMetric {
  let subject: MetricSource.MetricSubject
  /// The target in thousandths.
  let target: Int64
  /// Whether the target is an average per replica rather than a total.
  let isAverage: Bool
  private let spec: AutoscalingV2.MetricSpec
  private let identifier: AutoscalingV2.MetricIdentifier
  private let source: Result<MetricSource, MetricSource.Failure>

  init?(_ spec: AutoscalingV2.MetricSpec, of scaled: PodMetricsRequest, in view: ClusterView) {
    let metricTarget: AutoscalingV2.MetricTarget
    if spec.type == "Pods", let pods = spec.pods {
      (subject, identifier, metricTarget) = (.pods(scaled.selector), pods.metric, pods.target)
    } else if spec.type == "Object", let object = spec.object {
      (subject, identifier, metricTarget) = (
        .object(object.describedObject), object.metric, object.target
      )
    } else if spec.type == "External", let external = spec.external {
      (subject, identifier, metricTarget) = (.external, external.metric, external.target)
    } else {
      return nil
    }
    self.spec = spec
    isAverage =
      metricTarget.averageValue != nil
      && (metricTarget.type != "Value" || metricTarget.value == nil)
    target = max(1, (isAverage ? metricTarget.averageValue : metricTarget.value)?.milliValue ?? 0)
    source = Result { [identifier, subject] () throws(MetricSource.Failure) in
      try MetricSource(identifier, of: subject, in: scaled.namespace, view)
    }
  }

  /// Nil if the metric cannot be read.
  var path: String? { (try? source.get())?.path }

  /// The metric's name in conditions and events.
  var title: String {
    "\(spec.object?.describedObject.kind ?? spec.type.lowercased()) metric \(identifier.name)"
  }

  func makeFetchFailure(_ cause: String) -> AutoscalerFailure {
    AutoscalerFailure(
      "FailedGet\(spec.type)Metric", "unable to get metric \(identifier.name): \(cause)")
  }

  func metricValuesInMilliUnits(in outcome: PodMetricsResponse.Outcome) throws(AutoscalerFailure)
    -> [String: Int128]
  {
    do throws(MetricSource.Failure) {
      return try source.get().metricValuesInMilliUnits(in: outcome)
    } catch {
      throw makeFetchFailure(error.text)
    }
  }

  /// Returns an entry of `status.currentMetrics`.
  func metricStatus(milli: Int64) -> AutoscalingV2.MetricStatus {
    let current = AutoscalingV2.MetricValueStatus {
      if isAverage {
        $0.averageValue = Quantity(milli: milli)
      } else {
        $0.value = Quantity(milli: milli)
      }
    }
    var status = AutoscalingV2.MetricStatus { $0.type = spec.type }
    switch subject {
    case .pods: status.pods = .init { ($0.metric, $0.current) = (identifier, current) }
    case .external: status.external = .init { ($0.metric, $0.current) = (identifier, current) }
    case .object(let object):
      status.object = .init {
        ($0.metric, $0.current, $0.describedObject) = (identifier, current, object)
      }
    }
    return status
  }
}
