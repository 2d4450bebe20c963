import Base
import Benchmark
import EventLoop
import Linux

/// The command-line options of the benchmark.
struct BenchPlan {
  enum Part: String {
    /// Puts and reads by many clients.
    case load
    /// One member with a large data set.
    case large
  }

  let servers: [ServerProgram]
  let parts: [Part]
  let workloads: [StoreBenchWorkload]
  let members: [Int]
  let clients: [Int]
  /// The timed read phases, which follow the puts and their verification.
  let reads: [Operation]
  let rounds: Int
  let valueBytes: Int
  let warmUp: Duration
  let window: Duration
  let directory: String
  /// The number of keys that the part `large` writes.
  let keyCount: Int
  /// If not empty, the running members to measure instead of starting a cluster.
  let endpoints: [SocketAddress]

  /// Returns nil for `--help`.
  init?(_ arguments: [String]) throws {
    var flags = FlagSet(command: "storebench")
    flags.declare(
      "servers", .text, default: "etcd,keelson",
      help: "comma-separated servers to measure: etcd, keelson")
    flags.declare(
      "etcd", .text, default: "etcd", help: "comma-separated etcd executables to measure")
    flags.declare(
      "parts", .text, default: "load",
      help: "comma-separated benchmarks to run: load (throughput and latency), "
        + "large (a store with many keys)")
    flags.declare("keys", .integer, default: "1000000", help: "number of keys for --parts large")
    flags.declare(
      "workloads", .text, default: "plain",
      help: "comma-separated request types: plain (gRPC), gateway (JSON over HTTP), "
        + "auth (gRPC with authentication)")
    flags.declare(
      "members", .text, default: "1,3", help: "comma-separated cluster sizes to measure, in members"
    )
    flags.declare(
      "clients", .text, default: "1,128,1000",
      help: "comma-separated numbers of concurrent clients to measure with")
    flags.declare(
      "reads", .text, default: "read-lin,read-ser",
      help: "comma-separated read phases to run after the put phase: "
        + "read-lin (linearizable), read-ser (serializable)")
    flags.declare(
      "rounds", .integer, default: "2",
      help: "number of times to repeat each measurement; the median is reported")
    flags.declare("value-size", .integer, default: "256", help: "size of each value, in bytes")
    flags.declare(
      "warm-up", .duration, default: "1s",
      help: "how long each phase runs before measurement starts")
    flags.declare("window", .duration, default: "4s", help: "how long to measure each phase")
    flags.declare(
      "endpoints", .text,
      help: "comma-separated IP:PORT addresses of running members to measure "
        + "instead of starting a cluster")
    flags.declareServers()
    guard let values = try flags.values(arguments) else { return nil }
    servers = try values.text("servers").split(separator: ",").flatMap {
      try Self.serverPrograms(named: $0, values)
    }
    parts = try values.text("parts").split(separator: ",").map {
      guard let part = Part(rawValue: String($0)) else {
        throw BenchError.usage("--parts: expected load or large, not \"\($0)\"")
      }
      return part
    }
    workloads = try Self.workloads(values)
    keyCount = try Self.numbers(String(values.integer("keys")), 1000...5_000_000, "--keys")[0]
    members = try Self.numbers(values.text("members"), 1...9, "--members")
    clients = try Self.numbers(values.text("clients"), 1...9999, "--clients")
    reads = try values.text("reads").split(separator: ",").map {
      guard let read = Operation(rawValue: String($0)), read.isRead else {
        throw BenchError.usage("--reads: expected read-lin or read-ser, not \"\($0)\"")
      }
      return read
    }
    rounds = try Self.numbers(String(values.integer("rounds")), 1...1000, "--rounds")[0]
    valueBytes = try Self.numbers(
      String(values.integer("value-size")), 16...65_536, "--value-size")[0]
    warmUp = values.duration("warm-up")
    window = values.duration("window")
    directory = values.text("dir")
    endpoints = try values.text("endpoints").split(separator: ",").map(Self.endpoint)
  }

  /// Starts one cluster in a new directory, runs all phases against it, and stops it.
  func measure(_ server: ServerProgram, members: Int, _ workload: StoreBenchWorkload) throws
    -> [PhaseResult]
  {
    try StoreCluster.with(server, members: members, directory: directory) { cluster in
      let target = BenchTarget(
        name: server.name, endpoints: cluster.endpoints, workload: workload,
        token: try workload.prepare(cluster.endpoints))
      return try phases(target, pids: cluster.pids)
    }
  }

  func measureEndpoints() throws -> [PhaseResult] {
    try workloads.flatMap {
      try phases(
        BenchTarget(name: "endpoints", endpoints: endpoints, workload: $0, token: nil), pids: [])
    }
  }

  private func phases(_ target: BenchTarget, pids: [Int32]) throws -> [PhaseResult] {
    var results: [PhaseResult] = []
    for count in clients {
      let keys = BenchKeys(clients: count, valueBytes: valueBytes)
      let load = LoadGenerator(
        loop: try EventLoop(), target: target, clients: count, keys: keys, pids: pids)
      try load.connect()
      for operation in [.put, .verify] + reads {
        let isTimed = operation != .verify
        let measurement = try load.run(
          operation, warmUp: isTimed ? warmUp : .zero, window: isTimed ? window : .seconds(60))
        let result = PhaseResult(target, clients: count, operation: operation, measurement)
        printLine(result.line)
        results.append(result)
      }
      load.close()
    }
    return results
  }

  private static func workloads(_ values: FlagValues) throws -> [StoreBenchWorkload] {
    try values.text("workloads").split(separator: ",").map {
      guard let workload = StoreBenchWorkload(rawValue: String($0)) else {
        throw BenchError.usage("--workloads: expected plain, gateway or auth, not \"\($0)\"")
      }
      guard workload != .auth || !values.isGiven("endpoints") else {
        throw BenchError.usage(
          "--workloads auth enables authentication, so it cannot be used with --endpoints")
      }
      return workload
    }
  }

  private static func serverPrograms(named name: Substring, _ values: FlagValues) throws
    -> [ServerProgram]
  {
    switch name {
    case "keelson": [ServerProgram(keelson: try values.keelson())]
    case "etcd" where values.isGiven("endpoints"): []
    case "etcd":
      try values.text("etcd").split(separator: ",").map {
        try ServerProgram(etcd: String($0), directory: values.text("dir"))
      }
    default: throw BenchError.usage("--servers: expected etcd or keelson, not \"\(name)\"")
    }
  }

  private static func numbers(
    _ text: String, _ range: ClosedRange<Int>, _ flag: String
  ) throws -> [Int] {
    let numbers = text.split(separator: ",").compactMap { Int($0) }.filter(range.contains)
    guard !numbers.isEmpty, numbers.count == text.split(separator: ",").count else {
      throw BenchError.usage("\(flag): expected numbers in the range \(range), not \"\(text)\"")
    }
    return numbers
  }

  private static func endpoint(_ text: Substring) throws -> SocketAddress {
    let parts = text.split(separator: ":")
    guard parts.count == 2, let port = UInt16(parts[1]),
      let host = SocketHost(parts[0] == "localhost" ? "127.0.0.1" : String(parts[0]))
    else { throw BenchError.usage("--endpoints: expected IP:PORT, not \"\(text)\"") }
    return SocketAddress(host, port: port)
  }
}

/// The cluster and workload under test.
struct BenchTarget {
  let name: String
  let endpoints: [SocketAddress]
  let workload: StoreBenchWorkload
  /// The auth token that gRPC calls send.
  let token: Bytes?
}
