import Base
import Objects
import ReconcilerKit

extension ControlCluster {
  /// Stands in for the metrics API. It asks the hollow nodes, and fails now and then among faults.
  func answer(_ question: UsageRequest) -> UsageResponse.Outcome {
    if !isCalm, world.random.chance(Ratio(1, in: 10)) {
      return .failed(reason: "no API server answers")
    }
    let told = nodes.compactMap { $0.usage(in: self) }
    return .measured(
      view.objects(.pod, in: question.namespace)
        .filter { question.selector.matches($0.meta.labels) }
        .flatMap { pod in told.compactMap { $0.pods[pod.meta.uid] } })
  }
}
