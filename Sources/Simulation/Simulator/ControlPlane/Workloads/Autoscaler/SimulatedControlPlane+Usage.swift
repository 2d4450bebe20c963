import Base
import Objects
import ReconcilerKit

extension SimulatedControlPlane {
  /// Simulates the metrics API by querying the hollow nodes. It occasionally fails during the fault
  /// phase.
  func queryPodMetrics(_ request: PodMetricsRequest) -> PodMetricsResponse.Outcome {
    if !isFaultFree, world.random.oneIn(10) {
      return .failed(reason: "no API server answers")
    }
    let usages = nodes.compactMap { $0.usage(in: self) }
    return .measured(
      view.objects(.pod, in: request.namespace).filter { request.selector.matches($0.meta.labels) }
        .flatMap { pod in usages.compactMap { $0.pods[pod.meta.uid] } })
  }
}
