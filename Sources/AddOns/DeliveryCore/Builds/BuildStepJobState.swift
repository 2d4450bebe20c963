import Base
public import JSON
import KubeClientCore
import Objects

/// The progress or result of a pipeline Job, an approval or a deployment.
public enum StepOutcome: Hashable, Sendable {
  /// The work is in progress. `waitingFor` is the reason if it is blocked.
  case running(waitingFor: String?)
  case succeeded
  case failed(reason: String, lastLines: String? = nil)
}

/// The observed state of a `BuildStepJob`.
public struct BuildStepJobState: Sendable {
  private let job: BatchV1.Job
  /// The Job's newest pod, or an empty pod. A Job has several pods only after a node drain.
  private let pod: CoreV1.Pod

  /// Selects the Job's newest pod from `pods`, which may include the pods of other Jobs.
  public init(job: JSONValue, pods: [JSONValue]) {
    func creationTime(_ pod: CoreV1.Pod) -> Int64 {
      pod.metadata.creationTimestamp?.milliseconds ?? .min
    }
    self.job = BatchV1.Job(value: job)
    let uid = self.job.metadata.uid
    let own = pods.map(CoreV1.Pod.init(value:)).filter {
      $0.metadata.ownerReferences.first?.uid == uid
    }
    pod = own.max { creationTime($0) < creationTime($1) } ?? .empty
  }

  public var podName: String? { pod.metadata.name.nonEmpty }

  /// The containers that have a log, in start order, excluding sidecars.
  public var startedContainers: [String] { statuses.filter { $0.state.waiting == nil }.map(\.name) }

  public func terminationMessage(of container: String) -> String? {
    let end = statuses.first { $0.name == container }?.state.terminated
    return end?.exitCode == 0 ? end?.message.nonEmpty : nil
  }

  public var outcome: StepOutcome {
    let phase = pod.status.phase
    if phase == "Succeeded" { return .succeeded }
    if phase == "Failed", !pod.status.conditions.isTrue("DisruptionTarget") { return failure }
    guard pod.isEmpty else { return .running(waitingFor: waitingReason) }
    let conditions = job.status.conditions
    if conditions["Failed"]?.reason == "DeadlineExceeded" {
      return .failed(reason: "the Job's pod did not start before the timeout")
    }
    let isFinished = conditions["Failed"] != nil || conditions["Complete"] != nil
    return isFinished ? .failed(reason: "the Job's pod was deleted") : .running(waitingFor: nil)
  }

  private var allStatuses: [CoreV1.ContainerStatus] {
    pod.status.initContainerStatuses + pod.status.containerStatuses
  }

  private var statuses: [CoreV1.ContainerStatus] {
    let sidecars = pod.spec.sidecars.map(\.name)
    return allStatuses.filter { !sidecars.contains($0.name) }
  }

  private var waitingReason: String? {
    allStatuses.compactMap(\.state.waiting?.message.nonEmpty).first
      ?? pod.status.conditions["PodScheduled"]?.message.nonEmpty
  }

  private var failure: StepOutcome {
    let failedStatus = statuses.first { $0.state.terminated?.exitCode ?? 0 != 0 }
    let (name, end) = (failedStatus?.name ?? "", failedStatus?.state.terminated)
    let reason =
      if pod.status.reason == "DeadlineExceeded" {
        "timed out after \(JSONValue.integer(pod.spec.activeDeadlineSeconds).text()) s"
      } else if end?.reason == "OOMKilled" {
        "container \(name) ran out of memory"
      } else if let end {
        "container \(name) exited with code \(end.exitCode)"
      } else {
        pod.status.message.nonEmpty ?? "the Job's pod failed"
      }
    let lines = end?.message.nonEmpty?.split(whereSeparator: \.isNewline).suffix(20)
    return .failed(reason: reason, lastLines: lines?.joined(separator: "\n"))
  }
}
