import EventLoop
import Linux

/// Runs a slow read on its own thread. Concurrent callers share one result, so requests cannot pile
/// up work. Use it only on the loop's thread.
final class CoalescingReader<Value: Sendable> {
  private let loop: EventLoop
  private let worker: WorkerPool
  private var waiting: [(Result<Value, Errno>) -> Void] = []

  init(loop: EventLoop) throws(Errno) {
    self.loop = loop
    worker = try WorkerPool(threads: 1)
  }

  func read(
    _ work: @escaping @Sendable () throws(Errno) -> Value,
    completion: @escaping (Result<Value, Errno>) -> Void
  ) {
    waiting.append(completion)
    guard waiting.count == 1 else { return }
    loop.runInBackground(to: worker) {
      Result(catching: work)
    } completion: { [self] result in
      for completion in exchange(&waiting, with: []) { completion(result) }
    }
  }
}
