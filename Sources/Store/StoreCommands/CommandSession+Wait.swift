import Base
import EtcdAPI
import StoreClient

extension CommandSession {
  /// Waits until at least one key exists in the request's range, for `get --wait`.
  func awaitKey(of request: RangeRequest, _ values: FlagValues) async throws(CommandFailure) {
    guard request.revision == 0 else {
      throw CommandFailure(.badArguments, "--wait cannot be used with --rev")
    }
    let limit = values.isGiven("command-timeout") ? values.duration("command-timeout") : .zero
    let count = RangeRequest(key: request.key, rangeEnd: request.rangeEnd, countOnly: true)
    let client = try makeClient()
    try await withTimeout(limit, "the key did not appear") { () async throws(CommandFailure) in
      try await client.awaitRange(count) { $0.count > 0 ? () : nil }
    }
  }
}

extension StoreClient {
  /// Reads a range again after each change of it, until `result` returns a value.
  func awaitRange<Value>(_ request: RangeRequest, _ result: (RangeResponse) -> Value?)
    async throws(CommandFailure) -> Value
  {
    while true {
      do throws(StoreError) {
        let found = try await range(request)
        if let value = result(found) { return value }
        let start = (found.header?.revision ?? 0) + 1
        var batches = watch(
          WatchCreateRequest(key: request.key, rangeEnd: request.rangeEnd, startRevision: start)
        ).makeAsyncIterator()
        guard try await batches.next() != nil else { throw .cancelled }
      } catch {
        guard case .compacted = error else { throw CommandFailure(error) }
      }
    }
  }
}

typealias CommandTask = @Sendable () async throws(CommandFailure) -> Void

/// Runs two tasks until the first one ends, and cancels the other.
func race(_ first: @escaping CommandTask, _ second: @escaping CommandTask)
  async throws(CommandFailure)
{
  let failure: CommandFailure? = await withTaskGroup(of: CommandFailure?.self) { group in
    for task in [first, second] {
      group.addTask {
        do throws(CommandFailure) { try await task() } catch { return error }
        return nil
      }
    }
    defer { group.cancelAll() }
    return await group.next() ?? nil
  }
  if let failure { throw failure }
}

/// Runs a task, and fails with `problem` after the limit. Zero means no limit.
func withTimeout(_ limit: Duration, _ problem: String, _ task: @escaping CommandTask)
  async throws(CommandFailure)
{
  guard limit > .zero else { return try await task() }
  try await race(task) { () async throws(CommandFailure) in
    try await pause(for: limit)
    throw CommandFailure(.error, "\(problem) within \(limit.goText)")
  }
}

func pause(for duration: Duration) async throws(CommandFailure) {
  do { try await Task.sleep(for: duration) } catch { throw CommandFailure(.cancelled) }
}
