import Base
import EventLoop
import Linux
import NodeAgentCore
import Objects

/// Feeds a `UsageMeter`: rarely by itself, so that there is always an earlier sample to compare
/// with, and once more when somebody asks. On the loop's thread only.
final class UsageSampler {
  /// Hears of the usage after each sample.
  var onUsage: (NodeUsage) -> Void = { _ in }
  private let podsDirectory: String
  private let loop: EventLoop
  private let logger: Logger
  private let containers: () -> [RunningContainer]
  /// The kernel may be slow to sum up a group's memory, and the heartbeat must not wait for that.
  private let worker: WorkerPool
  private var meter = UsageMeter()
  private var timer: RepeatingTimer?
  /// These wait for the sample that is being read.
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
    // In the next turn the agent knows the pods that it has inherited.
    loop.schedule(after: .milliseconds(1)) { [weak self] in self?.sample {} }
    timer = loop.scheduleRepeating(every: Self.interval) { [weak self] in self?.sample {} }
  }

  func close() { timer?.cancel() }

  /// The answer is nil in the agent's first second.
  func measure(then completion: @escaping (NodeUsage?) -> Void) {
    sample { [self] in completion(meter.usage) }
  }

  private func sample(then completion: @escaping () -> Void) {
    guard meter.needsSample(at: Machine.now()) else { return completion() }
    waiting.append(completion)
    guard waiting.count == 1 else { return }
    loop.offload(to: worker) { [containers = containers(), podsDirectory] in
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
