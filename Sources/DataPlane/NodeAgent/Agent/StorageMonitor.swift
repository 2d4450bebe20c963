import Base
import EventLoop
import Linux
import NodeAgentCore

/// Checks periodically that the node's disk is writable, and that no claim is full.
final class StorageMonitor {
  /// The reason why the node's directory cannot be written, or nil if it can.
  private(set) var diskProblem: String?
  private let configuration: AgentConfiguration
  private let loop: EventLoop
  private let worker: WorkerPool
  private var timer: RepeatingTimer?
  private var isChecking = false

  private static let interval = Duration.seconds(10)

  init(_ configuration: AgentConfiguration, loop: EventLoop) throws(Errno) {
    (self.configuration, self.loop, worker) = (configuration, loop, try WorkerPool(threads: 1))
  }

  func start(pods: @escaping () -> [RunningPod], onDiskChange: @escaping () -> Void) {
    timer = loop.scheduleRepeating(every: Self.interval) { [weak self] in
      guard let self, !exchange(&isChecking, with: true) else { return }
      let (pods, directory, lock) = (pods(), configuration.directory, configuration.lockPath)
      loop.runInBackground(to: worker) {
        ProcessProblemsFile.set(Self.findFullClaims(of: pods, beside: directory), of: "volumes")
        return Files.openForWritingError(ofExisting: lock).map {
          "the disk of \(directory) is not writable: \($0.description.lowercased())"
        }
      } completion: { [weak self] (problem: String?) in
        guard let self else { return }
        isChecking = false
        if exchange(&diskProblem, with: problem) != problem { onDiskChange() }
      }
    }
  }

  func close() { timer?.cancel() }

  /// A claim that is only a directory on the node's disk is covered by that disk's checks.
  private static func findFullClaims(of pods: [RunningPod], beside directory: String)
    -> [OperationalProblem]
  {
    let device = try? Files.status(directory).device
    let problems = pods.flatMap { pod in
      pod.fullClaimProblems {
        (try? Files.status($0).device) == device ? nil : VolumeStats.read(at: $0)
      }
    }
    return Set(problems).sorted { $0.subject < $1.subject }
  }
}
