public import DeliveryCore
import JSON
public import KubeClient
public import KubeClientCore

extension APIClient {
  /// Reports the log of a `BuildStepJob` line by line, and any reason why it is waiting, until the
  /// Job finishes.
  ///
  /// `prepare` is called with the pod's path and a container's name before that container's log is
  /// read. Returns nil if the Job was deleted.
  @discardableResult
  public func followStepJob(
    _ job: APIObjectReference, report: (String) -> Void,
    prepare: (_ pod: String, _ container: String) async throws -> Void = { _, _ in }
  ) async throws -> BuildStepJobState? {
    let pods = APIObjectReference("v1", "Pod", namespace: job.namespace, name: "").collectionPath
    let events = APIObjectReference("v1", "Event", namespace: job.namespace, name: "")
      .collectionPath
    let paths = [
      job.watchPath, "\(pods)?labelSelector=job-name%3D\(job.name)",
      // Only an Event shows that a quota or a policy rejected the pod.
      "\(events)?fieldSelector=type%3DWarning,involvedObject.name%3D\(job.name)",
    ]
    var reported: Set<String> = []
    for try await objects in watchSnapshots(of: paths) {
      guard let found = objects[0].first else { return nil }
      let run = BuildStepJobState(job: found, pods: objects[1])
      let pod = "\(pods)/\(run.podName ?? "")"
      for container in run.startedContainers where reported.insert(pod + container).inserted {
        try await prepare(pod, container)
        await streamLog("\(pod)/log?follow=true&container=\(container)", to: report)
      }
      guard case .running(let waitingReason) = run.outcome else { return run }
      let rejection = run.podName == nil ? objects[2].first?["message"]?.string : nil
      if let text = waitingReason ?? rejection, reported.insert(text).inserted {
        report("waiting: \(text)")
      }
    }
    return nil
  }

  private func streamLog(_ path: String, to report: (String) -> Void) async {
    do { for try await line in streamLines(of: path) { report(line) } } catch {
      report("the log stream was interrupted: \(error)")
    }
  }
}
