import Base
import Linux

/// Runs `body` for each index on up to `threads` threads, including the caller's, and waits for all
/// of them. After a failure, no further index is started and the first error is thrown.
func forEachInParallel(
  _ indices: Range<Int>, threads: Int, _ body: @escaping @Sendable (Int) throws -> Void
) throws {
  let state = Guarded((waiting: indices, failure: (any Error)?.none))
  let finished = try EventDescriptor(blocking: true, semaphore: true)
  let work: @Sendable () -> Void = {
    while let index = state.withLock({ $0.failure == nil ? $0.waiting.popFirst() : nil }) {
      do {
        try body(index)
      } catch {
        state.withLock { $0.failure = $0.failure ?? error }
      }
    }
    finished.signal()
  }
  var running = 1
  while running < min(threads, indices.count) {
    do {
      try Thread.start(name: "layer", work)
      running += 1
    } catch {
      break  // Continue with fewer threads.
    }
  }
  work()
  for _ in 0..<running { finished.resetCounter() }
  if let failure = state.withLock({ $0.failure }) { throw failure }
}
