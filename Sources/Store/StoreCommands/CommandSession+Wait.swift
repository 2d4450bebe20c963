import Base
import EtcdAPI
import StoreClient

extension CommandSession {
  /// Waits until at least one key exists in the request's range, for `get --wait`.
  func awaitKey(of request: RangeRequest, _ values: FlagValues) async throws(CommandFailure) {
    guard request.revision == 0 else {
      throw CommandFailure(.badArguments, "--wait cannot be used with --rev")
    }
    let limit = values.isGiven("command-timeout") ? values.duration("command-timeout") : nil
    let client = try makeClient()
    let failure: CommandFailure? = await withTaskGroup(of: CommandFailure?.self) { group in
      group.addTask {
        do throws(StoreError) {
          try await client.awaitKey(from: request.key, to: request.rangeEnd)
          return nil
        } catch {
          return CommandFailure(error)
        }
      }
      if let limit {
        group.addTask {
          try? await Task.sleep(for: limit)
          return CommandFailure(.error, "the key did not appear within \(limit.goText)")
        }
      }
      defer { group.cancelAll() }
      return await group.next() ?? nil
    }
    if let failure { throw failure }
  }
}

extension StoreClient {
  fileprivate func awaitKey(from key: Bytes, to end: Bytes) async throws(StoreError) {
    while true {
      let found = try await range(RangeRequest(key: key, rangeEnd: end, countOnly: true))
      guard found.count == 0 else { return }
      let start = (found.header?.revision ?? 0) + 1
      var batches = watch(WatchCreateRequest(key: key, rangeEnd: end, startRevision: start))
        .makeAsyncIterator()
      do throws(StoreError) {
        guard try await batches.next() != nil else { throw .cancelled }
      } catch {
        guard case .compacted = error else { throw error }
      }
    }
  }
}
