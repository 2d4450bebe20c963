import Base
import EtcdAPI
import Linux
import StoreClient

/// The puts of `check perf` and `check datascale`.
struct WriteLoadGenerator: Sendable {
  let prefix: Bytes
  let clientCount: Int
  let putCount: Int
  /// The length of a key after its prefix.
  let keyBytes: Int
  let valueBytes: Int
  /// The time over which the puts are spread, and after which no more are sent. If it is nil, they
  /// are sent as fast as possible.
  var duration: Duration?

  /// The latencies of the puts that succeeded, and the errors of the others.
  struct Statistics: Sendable {
    private(set) var count = 0
    private(set) var slowestSeconds = 0.0
    /// The number of failed puts for each error message.
    var errors: [String: Int] = [:]
    var elapsedSeconds = 0.0
    private var sum = 0.0
    private var sumOfSquares = 0.0

    var standardDeviationSeconds: Double {
      guard count > 0 else { return 0 }
      let mean = sum / Double(count)
      return max(0, sumOfSquares / Double(count) - mean * mean).squareRoot()
    }

    mutating func recordLatency(seconds: Double) {
      count += 1
      slowestSeconds = max(slowestSeconds, seconds)
      sum += seconds
      sumOfSquares += seconds * seconds
    }

    mutating func merge(_ other: Statistics) {
      count += other.count
      slowestSeconds = max(slowestSeconds, other.slowestSeconds)
      sum += other.sum
      sumOfSquares += other.sumOfSquares
      errors.merge(other.errors, uniquingKeysWith: +)
    }
  }

  /// Connects and authenticates the clients, so that neither counts as latency. Fails if the prefix
  /// has keys, because the test deletes all keys under it.
  func connectClients(_ session: CommandSession) async throws(CommandFailure) -> [StoreClient] {
    // If the limit cannot be raised, the connection attempts report the error.
    try? Machine.raiseOpenFilesLimit()
    var request = RangeRequest(prefix: prefix)
    (request.limit, request.keysOnly) = (1, true)
    var clients: [StoreClient] = []
    while clients.count < clientCount {
      let response = try await session.withClient { (client) async throws(StoreError) in
        clients.append(client)
        return try await client.range(request)
      }
      guard response.kvs.isEmpty else {
        throw CommandFailure(
          .invalidInput,
          "the test prefix \(GoStringFormatting.quoted(prefix)) already contains keys",
          hint: "Choose another --prefix, or delete them with 'keelson store del --prefix'.")
      }
    }
    return clients
  }

  /// Sends all puts and returns their statistics. Returns early if the task is cancelled.
  func run(on clients: [StoreClient]) async -> Statistics {
    let start = ContinuousClock.now
    return await withTaskGroup(of: Statistics.self) { group in
      for (index, client) in clients.enumerated() {
        group.addTask { await sendPuts(from: index, on: client, start: start) }
      }
      var total = Statistics()
      for await statistics in group { total.merge(statistics) }
      total.elapsedSeconds = max(ContinuousClock.now - start, duration ?? .zero) / .seconds(1)
      return total
    }
  }

  private func sendPuts(
    from first: Int, on client: StoreClient, start: ContinuousClock.Instant
  ) async -> Statistics {
    let value = Bytes([UInt8](repeating: 0, count: valueBytes))
    let padding = Bytes([UInt8](repeating: 0, count: keyBytes - 16))
    var statistics = Statistics()
    for number in stride(from: first, to: putCount, by: clientCount) {
      if let duration {
        try? await Task.sleep(until: start + duration / putCount * number)
        if ContinuousClock.now > start + duration { break }
      }
      if Task.isCancelled { break }
      let name = Bytes(GoStringFormatting.paddedHex(Int64(Machine.randomUInt64() >> 1)))
      let request = PutRequest(key: Bytes(joining: [prefix, name, padding]), value: value)
      let sent = ContinuousClock.now
      // Use a separate task, which is not cancelled, because a put that is cancelled in flight
      // could be applied after the test's keys are deleted.
      let put = Task { try await client.put(request) }
      switch await put.result {
      case .success: statistics.recordLatency(seconds: (ContinuousClock.now - sent) / .seconds(1))
      case .failure(let error): statistics.errors["\(error)", default: 0] += 1
      }
    }
    return statistics
  }
}
