import Base
import Benchmark
import EtcdAPI
import EventLoop
import Linux

/// The operation that clients perform in one phase.
enum Operation: String {
  case put
  /// Reads each written key once to verify it. This phase is not timed.
  case verify
  case linearizableRead = "read-lin"
  case serializableRead = "read-ser"

  var isRead: Bool { self == .linearizableRead || self == .serializableRead }
}

/// The raw measurements of one phase.
struct Measurement {
  var operations = 0
  var seconds = 0.0
  /// The CPU time of all members during the window, or nil if their pids are unknown.
  var serverCPUSeconds: Double?
  var generatorCPUSeconds = 0.0
  var latenciesMicroseconds: [UInt32] = []
  /// The number of errors for each message.
  var errors: [String: Int] = [:]
  var mismatches: [String] = []
}

/// Generates closed-loop load on one thread: each client sends its next request after the previous
/// response.
final class LoadGenerator {
  let loop: EventLoop
  private let target: BenchTarget
  private let keys: BenchKeys
  private let pids: [Int32]
  private let clientCount: Int
  private var connections: [any LoadConnection] = []
  private var clients: [Client]
  private var operation = Operation.put
  private var measurement = Measurement()
  private var isIssuing = false
  private var inFlight = 0
  private var windowStart: Instant?
  private var windowEnd: Instant?
  private var lossReason: String?

  private struct Client {
    var startedAt = Instant(nanoseconds: 0)
    var key = 0
    var stamp: UInt64 = 0
    /// The number of the client's keys that the `verify` phase has read.
    var verified = 0
  }

  private enum LoadLimits {
    static let connect = Duration.seconds(10)
    static let drain = Duration.seconds(20)
    static let mismatches = 10
    /// The number of keys that one verification reads, across all clients.
    static let verified = 20_000
  }

  init(loop: EventLoop, target: BenchTarget, clients: Int, keys: BenchKeys, pids: [Int32]) {
    self.loop = loop
    self.target = target
    self.keys = keys
    self.pids = pids
    clientCount = clients
    self.clients = Array(repeating: Client(), count: clients)
  }

  /// The number of connections, as in etcd's own benchmark (`--conns`): 100 for 1,000 clients, and
  /// 16 for 128. HTTP/1.1 needs one connection per client.
  private var connectionCount: Int {
    if target.workload == .gateway { return clientCount }
    return clientCount >= 1000 ? 100 : min(clientCount, 16)
  }

  func connect() throws {
    for number in 0..<connectionCount {
      let endpoint = target.endpoints[number % target.endpoints.count]
      if target.workload == .gateway {
        connections.append(try GatewayLoadConnection(to: endpoint, generator: self))
      } else {
        connections.append(
          try GRPCLoadConnection(to: endpoint, token: target.token, generator: self))
      }
    }
    let isConnected = loop.run(atMost: LoadLimits.connect) {
      lossReason != nil || connections.allSatisfy(\.isConnected)
    }
    if let lossReason { throw BenchError.checkFailed("a connection was lost: \(lossReason)") }
    guard isConnected else {
      throw BenchError.checkFailed("failed to connect within \(LoadLimits.connect)")
    }
  }

  func close() {
    for connection in connections { connection.close() }
    connections = []
    // Run the remaining callbacks, so that nothing retains the loop.
    _ = loop.run(atMost: .milliseconds(20)) { false }
  }

  /// Runs one phase and waits for its last responses.
  func run(_ operation: Operation, warmUp: Duration, window: Duration) throws -> Measurement {
    self.operation = operation
    measurement = Measurement()
    isIssuing = true
    windowStart = nil
    windowEnd = nil
    var cpuBefore: (server: Duration?, own: Duration) = (nil, .zero)
    for number in clients.indices {
      clients[number].verified = 0
      issue(number)
    }
    for connection in connections { connection.flush() }
    _ = loop.run(atMost: warmUp) { lossReason != nil }
    cpuBefore = (try serverCPU(), Machine.processCPUTime())
    let start = Machine.now()
    windowStart = start
    _ = loop.run(atMost: window) { lossReason != nil || inFlight == 0 }
    let end = Machine.now()
    windowEnd = end
    isIssuing = false
    if let before = cpuBefore.server, let after = try serverCPU() {
      measurement.serverCPUSeconds = Double((after - before).nanoseconds) / 1e9
    }
    let own = Machine.processCPUTime() - cpuBefore.own
    measurement.generatorCPUSeconds = Double(own.nanoseconds) / 1e9
    measurement.seconds = Double((end - start).nanoseconds) / 1e9
    _ = loop.run(atMost: LoadLimits.drain) { lossReason != nil || inFlight == 0 }
    if let lossReason { throw BenchError.checkFailed("a connection was lost: \(lossReason)") }
    if inFlight > 0 { measurement.errors["no response", default: 0] += inFlight }
    return measurement
  }

  /// User and system time of all members (/proc/PID/stat), nil without pids.
  private func serverCPU() throws -> Duration? {
    guard !pids.isEmpty else { return nil }
    var sum = Duration.zero
    for pid in pids { sum += try ProcessStatus.read(pid: pid)?.cpuTime ?? .zero }
    return sum
  }

  // MARK: - Clients

  private func issue(_ client: Int) {
    let connection = connections[client % connections.count]
    switch operation {
    case .put:
      clients[client].key = keys.anyKey(of: client)
      clients[client].stamp = keys.newStamp()
      let value = keys.value(clients[client].stamp)
      connection.put(PutRequest(key: keys.text(clients[client].key), value: value), of: client)
    case .verify:
      let index = clients[client].verified
      guard index < min(keys.written[client].count, LoadLimits.verified / clientCount) else {
        return
      }
      clients[client].verified += 1
      clients[client].key = keys.written[client][index]
      connection.range(RangeRequest(key: keys.text(clients[client].key)), of: client)
    case .linearizableRead, .serializableRead:
      clients[client].key = keys.anyWritten(of: client) ?? keys.anyKey(of: client)
      let request = RangeRequest(
        key: keys.text(clients[client].key), serializable: operation == .serializableRead)
      connection.range(request, of: client)
    }
    clients[client].startedAt = Machine.now()
    inFlight += 1
  }

  func completed(_ client: Int, _ message: Bytes, _ now: Instant) {
    inFlight -= 1
    switch operation {
    case .put: keys.acknowledged(clients[client].key, clients[client].stamp)
    case .verify, .linearizableRead, .serializableRead: check(client, message)
    }
    if let windowStart, windowEnd == nil {
      measurement.operations += 1
      if clients[client].startedAt >= windowStart {
        let micros = (now - clients[client].startedAt).nanoseconds / 1000
        measurement.latenciesMicroseconds.append(UInt32(clamping: micros))
      }
    }
    if isIssuing { issue(client) }
  }

  func failed(_ client: Int, _ text: String, _ now: Instant) {
    inFlight -= 1
    measurement.errors[text, default: 0] += 1
    if operation == .put { keys.failed(clients[client].key) }
    if isIssuing { issue(client) }
  }

  func lost(_ reason: String) {
    if lossReason == nil { lossReason = reason }
  }

  private func check(_ client: Int, _ message: Bytes) {
    let key = clients[client].key
    let found: [KeyValue]
    do {
      found = try connections[client % connections.count].keyValues(in: message)
    } catch {
      return recordMismatch("\(keys.text(key)): \(error)")
    }
    guard keys.anyWritten(of: client) != nil, let expected = keys.expected(key) else { return }
    guard found.count == 1, found[0].key == keys.text(key), found[0].value == expected
    else {
      let value = found.first.map { $0.value.prefix(16).text } ?? "nothing"
      return recordMismatch("\(keys.text(key)): \(value) instead of \(expected.prefix(16).text)")
    }
  }

  private func recordMismatch(_ text: String) {
    if measurement.mismatches.count < LoadLimits.mismatches { measurement.mismatches.append(text) }
  }
}
