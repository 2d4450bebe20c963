public import JSON
import KubeClientCore

/// The progress or result of a step.
public enum StepOutcome: Hashable, Sendable {
  /// The step is running. `waitingFor` is the reason if it is blocked.
  case running(waitingFor: String?)
  case succeeded
  case failed(reason: String, lastLines: String? = nil)
}

/// The observed state of a `StepJob`.
public struct StepRun: Sendable {
  private let job: JSONValue
  /// The Job's newest pod, or null. A Job has several pods only after a drain.
  private let pod: JSONValue

  /// `pods` may include those of other Jobs.
  public init(job: JSONValue, pods: [JSONValue]) {
    func creationTime(_ pod: JSONValue) -> String {
      pod.at("metadata", "creationTimestamp").string ?? ""
    }
    let uid = job.at("metadata", "uid")
    let own = pods.filter { $0.at("metadata", "ownerReferences")[0]?["uid"] == uid }
    self.job = job
    pod = own.max { creationTime($0) < creationTime($1) } ?? .null
  }

  public var podName: String? { pod.at("metadata", "name").string }

  /// The containers that have a log, in start order, excluding sidecars.
  public var startedContainers: [String] {
    statuses.filter { $0.at("state", "waiting").isNull }.compactMap { $0["name"]?.string }
  }

  /// Returns the result of a container that has succeeded.
  public func result(of container: String) -> String? {
    let end = statuses.first { $0["name"]?.string == container }?.at("state", "terminated")
    return end?["exitCode"] == 0 ? end?["message"]?.string : nil
  }

  public var outcome: StepOutcome {
    let phase = pod.at("status", "phase")
    if phase == "Succeeded" { return .succeeded }
    if phase == "Failed", pod.condition("DisruptionTarget")["status"] != "True" { return failure }
    guard pod.isNull else { return .running(waitingFor: waitingReason) }
    if job.condition("Failed")["reason"] == "DeadlineExceeded" {
      return .failed(reason: "the Job's pod did not start before the timeout")
    }
    let isFinished = !job.condition("Failed").isNull || !job.condition("Complete").isNull
    return isFinished ? .failed(reason: "the Job's pod was deleted") : .running(waitingFor: nil)
  }

  private var allStatuses: [JSONValue] {
    ["initContainerStatuses", "containerStatuses"].flatMap { pod.at("status", $0).elements }
  }

  private var statuses: [JSONValue] {
    let sidecars = pod.at("spec", "initContainers").elements.filter {
      $0["restartPolicy"] == "Always"
    }
    return allStatuses.filter { status in !sidecars.contains { $0["name"] == status["name"] } }
  }

  private var waitingReason: String? {
    let waits = allStatuses.map { $0.at("state", "waiting") } + [pod.condition("PodScheduled")]
    return waits.compactMap { $0["message"]?.string }.first
  }

  private var failure: StepOutcome {
    let failedStatus = statuses.first { $0.at("state", "terminated", "exitCode").int64 ?? 0 != 0 }
    let (name, end) = (failedStatus?["name"]?.string ?? "", failedStatus?.at("state", "terminated"))
    let reason =
      if pod.at("status", "reason") == "DeadlineExceeded" {
        "timed out after \(pod.at("spec", "activeDeadlineSeconds").text()) s"
      } else if end?["reason"] == "OOMKilled" {
        "container \(name) ran out of memory"
      } else if let code = end?["exitCode"]?.int64 {
        "container \(name) exited with code \(code)"
      } else {
        pod.at("status", "message").string ?? "the Job's pod failed"
      }
    let lines = end?["message"]?.string?.split(whereSeparator: \.isNewline).suffix(20)
    return .failed(reason: reason, lastLines: lines?.joined(separator: "\n"))
  }
}
