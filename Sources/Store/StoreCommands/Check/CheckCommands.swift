import Base
import Cryptography
import EtcdAPI
import EventLoop
import HTTP
import StoreClient
import Transport

/// etcdctl's load tests, with the same workloads and pass thresholds.
extension StoreCommand {
  static let checkCommands: [StoreCommand] = [checkPerformance, checkDataScale]

  private static let loads = [
    ["s", "small"], ["m", "medium"], ["l", "large"], ["xl", "xLarge"],
  ]
  private static let clientCounts = [50, 200, 500, 1_000]

  private static let checkPerformance = StoreCommand(
    "check", "perf", summary: "Check the write throughput and latency of the cluster.",
    flags: { flags in
      declareCheckFlags(&flags, prefix: "/etcdctl-check-perf/")
      flags.declare("duration", .duration, default: "60s", help: "duration of the write test")
    }
  ) { (values, session) async throws(CommandFailure) in
    let (size, duration) = (try selectedLoadIndex(values), values.duration("duration"))
    guard (.seconds(1) ... .seconds(86_400)).contains(duration) else {
      throw CommandFailure(.badArguments, "--duration must be between 1s and 24h")
    }
    let rate = [150.0, 1_000, 8_000, 15_000][size]
    let load = WriteLoadGenerator(
      prefix: try keyPrefix(values), clientCount: clientCounts[size],
      putCount: Int(rate * (duration / .seconds(1))), keyBytes: 256, valueBytes: 1_024,
      duration: duration)
    let result = try await session.withLoadClients(load, values) { clients in
      await load.run(on: clients)
    }
    let (lines, hasPassed) = result.report(expectedRate: rate)
    session.console.write(Bytes(lines.map { $0 + "\n" }.joined()))
    if !hasPassed { throw CommandFailure(.error, "") }
  }

  private static let checkDataScale = StoreCommand(
    "check", "datascale",
    summary: "Write test keys and report how much memory the store uses for them.",
    flags: { declareCheckFlags(&$0, prefix: "/etcdctl-check-datascale/") }
  ) { (values, session) async throws(CommandFailure) in
    let size = try selectedLoadIndex(values)
    let load = WriteLoadGenerator(
      prefix: try keyPrefix(values), clientCount: clientCounts[size],
      putCount: [10_000, 100_000, 1_000_000, 3_000_000][size], keyBytes: 512, valueBytes: 512)
    let (result, bytes) = try await session.withLoadClients(load, values) {
      (clients) async throws(CommandFailure) in
      let before = try await session.residentMemoryBytes()
      session.console.write(
        Bytes(
          "Start data scale check for work load [\(load.putCount) key-value pairs, 1024 bytes per "
            + "key-value, \(load.clientCount) concurrent clients].\n"))
      let result = await load.run(on: clients)
      return (result, try await session.residentMemoryBytes() - before)
    }
    guard result.errors.isEmpty else {
      session.console.write(Bytes(result.errorLines.map { $0 + "\n" }.joined()))
      throw CommandFailure(.error, "")
    }
    let megabytes = formatDecimal(bytes / Double(1 << 20), digits: 2)
    session.console.write(Bytes("PASS: Approximate system memory used : \(megabytes) MB.\n"))
  }

  private static func declareCheckFlags(_ flags: inout FlagSet, prefix: String) {
    flags.declare(
      "load", .text, default: "s",
      help: "size of the test load: s (50 concurrent clients), m (200), l (500) or xl (1000)")
    flags.declare(
      "prefix", .text, default: prefix,
      help: "prefix of the test keys, which are deleted after the test")
    flags.declare("auto-compact", .boolean, help: "compact the store's history after the test")
    flags.declare("auto-defrag", .boolean, help: "defragment each endpoint after the test")
  }

  private static func selectedLoadIndex(_ values: FlagValues) throws(CommandFailure) -> Int {
    guard let index = loads.firstIndex(where: { $0.contains(values.text("load")) }) else {
      throw CommandFailure(.badFeature, "unknown load option \(values.text("load"))")
    }
    return index
  }

  private static func keyPrefix(_ values: FlagValues) throws(CommandFailure) -> Bytes {
    guard let prefix = values.nonEmptyText("prefix") else {
      throw CommandFailure(
        .badArguments, "--prefix must not be empty, because the check deletes all keys under it")
    }
    return ArgumentEncoding.decode(prefix)
  }
}

extension WriteLoadGenerator.Statistics {
  fileprivate var errorLines: [String] {
    guard !errors.isEmpty else { return [] }
    return ["FAIL: too many errors"] + errors.map { "FAIL: ERROR(\($0)) -> \($1)" }.sorted()
  }

  /// Returns the report of `check perf`. `expectedRate` is in writes per second.
  func report(expectedRate: Double) -> (lines: [String], hasPassed: Bool) {
    let rate = Double(count) / elapsedSeconds
    let throughput = "\(Int(rate.rounded())) writes/s"
    let slowest = formatDecimal(slowestSeconds, digits: 6) + "s"
    let deviation = formatDecimal(standardDeviationSeconds, digits: 6) + "s"
    let lines =
      errorLines + [
        rate > 0.9 * expectedRate
          ? "PASS: Throughput is \(throughput)" : "FAIL: Throughput too low: \(throughput)",
        slowestSeconds <= 0.5
          ? "PASS: Slowest request took \(slowest)" : "Slowest request took too long: \(slowest)",
        standardDeviationSeconds <= 0.1
          ? "PASS: Stddev is \(deviation)" : "Stddev too high: \(deviation)",
      ]
    let hasPassed = lines.allSatisfy { $0.hasPrefix("PASS") }
    return (lines + [hasPassed ? "PASS" : "FAIL"], hasPassed)
  }
}

/// Formats a number of less than 10^12 with a fixed number of digits after the point.
private func formatDecimal(_ number: Double, digits: Int) -> String {
  let scale = (0..<digits).reduce(1) { scale, _ in scale * 10 }
  let scaled = Int((abs(number) * Double(scale)).rounded())
  return "\(number < 0 ? "-" : "")\(scaled / scale).\(String(scale + scaled % scale).dropFirst())"
}

extension CommandSession {
  /// Runs `body` with connected clients, and then deletes the keys, also after a failure or signal.
  fileprivate func withLoadClients<Value: Sendable>(
    _ load: WriteLoadGenerator, _ values: FlagValues,
    _ body: @escaping @Sendable ([StoreClient]) async throws(CommandFailure) -> Value
  ) async throws(CommandFailure) -> Value {
    let result = try await runUntilStopSignal {
      () async throws(CommandFailure) -> Result<Value, CommandFailure> in
      let clients = try await load.connectClients(self)
      do throws(CommandFailure) {
        let value = try await body(clients)
        return Task.isCancelled ? .failure(CommandFailure(.cancelled)) : .success(value)
      } catch {
        return .failure(error)
      }
    }
    var slowConfiguration = configuration
    slowConfiguration.options.requestTimeout = max(
      slowConfiguration.options.requestTimeout, .seconds(30))
    let store = ImportStoreClient("cleanup", try makeClient(slowConfiguration))
    let deleted = try await store.call { (client) async throws(StoreError) in
      try await client.deleteRange(DeleteRangeRequest(prefix: load.prefix))
    }
    let value = try result.get()
    if values.boolean("auto-compact"), let revision = deleted.header?.revision {
      console.write(Bytes("Compacting with revision \(revision)\n"))
      _ = try await store.call { (client) async throws(StoreError) in
        try await client.compact(CompactionRequest(revision: revision, physical: true))
      }
      console.write(Bytes("Compacted with revision \(revision)\n"))
    }
    for endpoint in configuration.endpoints where values.boolean("auto-defrag") {
      console.write(Bytes("Defragmenting \(GoStringFormatting.quoted(endpoint))\n"))
      slowConfiguration = slowConfiguration.withOnly(endpoint: endpoint)
      _ = try await ImportStoreClient(endpoint, try makeClient(slowConfiguration)).call {
        (client) async throws(StoreError) in try await client.defragment()
      }
      console.write(Bytes("Defragmented \(GoStringFormatting.quoted(endpoint))\n"))
    }
    return value
  }

  /// Returns the resident memory of the first endpoint, from its metrics.
  fileprivate func residentMemoryBytes() async throws(CommandFailure) -> Double {
    let (endpoint, metric) = (configuration.endpoints[0], "process_resident_memory_bytes")
    let metrics: String
    do {
      let parsed = try StoreEndpoint(endpoint)
      let isSecure = parsed.isSecure ?? configuration.credentials.requiresTLS
      let tls = isSecure ? configuration.credentials.tlsSettings(protocols: ["http/1.1"]) : nil
      let http = HTTPClient(
        loop: console.loop, settings: ChannelSettings(tls: try tls.map { try TLSContext($0) }))
      let host = parsed.host.contains(byte: ":") ? "[\(parsed.host)]" : parsed.host
      let url = try URL("\(isSecure ? "https" : "http")://\(host):\(parsed.port)/metrics")
      metrics = try await http.send("GET", url, timeout: configuration.options.requestTimeout)
        .body.text
    } catch {
      throw CommandFailure(.error, "cannot read the metrics of \(endpoint): \(error)")
    }
    let value = metrics.split(byte: "\n").lazy.compactMap { $0.removingPrefix(metric + " ") }.first
    guard let bytes = value.flatMap(Double.init), (0..<1e15).contains(bytes) else {
      throw CommandFailure(.error, "\(endpoint) does not report the metric \(metric)")
    }
    return bytes
  }
}
