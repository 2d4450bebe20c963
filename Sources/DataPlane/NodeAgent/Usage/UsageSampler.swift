import Base
import EventLoop
import Linux
import NodeAgentCore
import Objects

/// Collects samples for a `UsageMeter`: periodically, so that there is always an earlier sample to
/// compare with, and on each request. Use it only on the loop's thread.
final class UsageSampler {
  var onUsage: (NodeUsage) -> Void = { _ in }
  private let podsDirectory: String
  private let loop: EventLoop
  private let logger: Logger
  private let containers: () -> [RunningContainer]
  /// The thread that reads the samples. The kernel may be slow to compute a cgroup's memory usage,
  /// which must not delay the heartbeat.
  private let worker: WorkerPool
  private var meter = UsageMeter()
  private var timer: RepeatingTimer?
  /// The callbacks that wait for the sample in progress.
  private var waiting: [() -> Void] = []

  private static let interval = Duration.seconds(10)

  init(
    podsDirectory: String, loop: EventLoop, logger: Logger,
    containers: @escaping () -> [RunningContainer]
  ) throws(Errno) {
    self.podsDirectory = podsDirectory
    self.loop = loop
    self.logger = logger
    self.containers = containers
    worker = try WorkerPool(threads: 1)
    // By the next loop iteration, the agent has recovered its pods.
    loop.schedule(after: .milliseconds(1)) { [weak self] in self?.takeSample {} }
    timer = loop.scheduleRepeating(every: Self.interval) { [weak self] in self?.takeSample {} }
  }

  func close() { timer?.cancel() }

  /// The usage is nil during the agent's first second.
  func measureUsage(then completion: @escaping (NodeUsage?) -> Void) {
    takeSample { [self] in completion(meter.usage) }
  }

  private func takeSample(then completion: @escaping () -> Void) {
    guard meter.needsSample(at: Machine.now()) else { return completion() }
    waiting.append(completion)
    guard waiting.count == 1 else { return }
    loop.runInBackground(to: worker) { [containers = containers(), podsDirectory] in
      Result { () throws(Errno) in try UsageSample.read(containers, podsDirectory: podsDirectory) }
    } completion: { [self] result in
      switch result {
      case .success(let sample):
        meter.add(sample)
        if let usage = meter.usage { onUsage(usage) }
      case .failure(let error):
        logger.warn("failed to collect node metrics", ["error": error])
        meter = UsageMeter()
      }
      for completion in exchange(&waiting, with: []) { completion() }
    }
  }
}
