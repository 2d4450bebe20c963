import Base
import JSON
import Objects

/// When and how the simulated containers of a pod exit, as specified by the pod's annotations.
struct HollowContainerExitSettings: Equatable, Sendable {
  /// The pod's regular containers. Sidecars keep running, and init containers succeed immediately.
  let containers: [String]
  /// The run time, from each start of a container.
  let runTime: Duration
  let exit: ProcessExitStatus

  private static let runTimes = Duration.zero ... .seconds(365 * 86_400)

  /// Returns nil if the pod specifies no valid run time. Its containers then run until they are
  /// stopped.
  init?(pod value: Bytes) {
    // The agent rejects a pod that is invalid JSON, and reports why.
    guard let pod = try? CoreV1.Pod(value: JSONValue(parsing: value)) else { return nil }
    let annotations = pod.metadata.annotations
    guard let text = annotations["keelson.dev/hollow-run-time"],
      let runTime = Duration(goText: text), Self.runTimes.contains(runTime)
    else { return nil }
    self.runTime = runTime
    let code = annotations["keelson.dev/hollow-exit-code"].flatMap { UInt8($0) }
    exit = ProcessExitStatus(code: Int32(code ?? 0))
    containers = pod.spec.containers.map(\.name)
  }
}
